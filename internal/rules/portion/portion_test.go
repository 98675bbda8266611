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

func TestIsWhole(t *testing.T) {
	for _, c := range []struct {
		n    int
		part float64
		want bool
	}{{1, 0.9999, false}, {1, 1, true}, {4, 0.24, false}, {4, 0.25, true}, {49, 1.0 / 49, true}, {0, 1, false}} {
		if got := IsWhole(c.n, c.part); got != c.want {
			t.Errorf("IsWhole(%d, %g): got %t, want %t", c.n, c.part, got, c.want)
		}
	}
}
