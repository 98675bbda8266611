package actions

import "testing"

func TestSliderIsUsedOnlyIfNumberFieldIsUnchanged(t *testing.T) {
	for _, tt := range []struct{ name, number, slider, shown, want string }{
		{"nothing changed", "12.5", "13", "12.5", "12.5"},
		{"the number", "20", "13", "12.5", "20"},
		{"the slider alone", "12.5", "40", "12.5", "40"},
		{"both, by the script", "40", "40", "12.5", "40"},
		{"both, without the script", "20", "40", "12.5", "20"},
		{"no slider", "20", "", "", "20"},
		{"a bad number", "x", "40", "12.5", "x"},
	} {
		if got := chosenPercent(tt.number, tt.slider, tt.shown); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}
