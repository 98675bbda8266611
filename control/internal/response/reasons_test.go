package response

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func FuzzShiftIsReadAgain(f *testing.F) {
	f.Add(LoadTest, uint32(2), uint32(3))
	f.Add("first\nline: blue gets 5%", uint32(1<<20), uint32(1))
	f.Fuzz(func(t *testing.T, reason string, blue, green uint32) {
		want := NewShift(reason, Share{Blue: int(blue), Green: int(green)}, sdk.Green)
		if got, ok := ParseShift(want.String()); !ok || got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
