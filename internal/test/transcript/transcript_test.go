package transcript

import "testing"

func TestOnlyFiguresAboveZeroMayDiffer(t *testing.T) {
	const shown = "09:15:02  close blue  5.3s\n…\n2,400 requests, 0 failed; now: v2\n"
	for output, want := range map[string]bool{
		"begin\n21:00:00 close blue 1m2s\nmore\n80 requests, 0 failed; now: v2\n": true,
		"21:00:00 close blue 1s\nmore\n80 requests, 10 failed; now: v2\n":         false,
		"21:00:00 close blue 1s\nmore\n80 requests, 0 failed; now: v2 and v3\n":   false,
		"80 requests, 0 failed; now: v2\nmore\n21:00:00 close blue 1s\n":          false,
	} {
		if got := matches(shown, output); got != want {
			t.Errorf("%q: got %t, want %t", output, got, want)
		}
	}
}
