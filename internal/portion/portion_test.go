package portion

import "testing"

func TestOf(t *testing.T) {
	for _, c := range []struct {
		n    int
		part float64
		want int
	}{{4, 0, 0}, {4, 1e-6, 1}, {4, 0.49, 1}, {4, 0.5, 2}, {4, 0.9999, 3}, {4, 1, 4}, {1, 0.01, 1}, {0, 0.5, 0}, {100, 0.29, 29}} {
		if got := Of(c.n, c.part); got != c.want {
			t.Errorf("Of(%d, %g): got %d, want %d", c.n, c.part, got, c.want)
		}
	}
}
