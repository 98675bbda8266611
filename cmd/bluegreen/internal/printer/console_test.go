package printer

import (
	"strings"
	"testing"
)

func TestFitToTerminal(t *testing.T) {
	tests := []struct {
		text          string
		columns, rows int
		want          string
	}{
		{"a\nb\n", 0, 0, "a\nb\n"},
		{"abcdef\n", 4, 10, "abc…\n"},
		{"1\n2\n3\n4\n5\n", 0, 4, "1\n2\n… and 3 more lines; enlarge the terminal to see them\n"},
		{"äöüß\n", 4, 0, "äöüß\n"},
	}
	for _, tt := range tests {
		if got := strings.ReplaceAll(FitToTerminal(tt.text, tt.columns, tt.rows), ClearToLineEnd, ""); got != tt.want {
			t.Errorf("FitToTerminal(%q, %d, %d) = %q, want %q", tt.text, tt.columns, tt.rows, got, tt.want)
		}
	}
}
