package status

import "testing"

func TestCompareReturnsLineDiff(t *testing.T) {
	tests := []struct{ before, after, want string }{
		{"a\n", "a\n", ""},
		{"", "a\nb\n", "+ a\n+ b\n"},
		{"a\nb\nc\nd\ne\n", "a\nb\nC\nd\ne\n", "  b\n- c\n+ C\n  d\n  …\n"},
		{"a\nb\n", "b\n", "- a\n  b\n"},
	}
	for _, tt := range tests {
		if got := Compare(tt.before, tt.after); got != tt.want {
			t.Errorf("Compare(%q, %q) = %q, want %q", tt.before, tt.after, got, tt.want)
		}
	}
}
