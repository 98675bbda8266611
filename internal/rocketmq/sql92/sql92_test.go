package sql92_test

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/sql92"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/sql92/sql92test"
)

func TestMatches(t *testing.T) {
	for _, c := range sql92test.Cases {
		for _, s := range c.Expressions {
			e, err := sql92.Compile(s)
			got := sql92test.Invalid
			if err == nil {
				got = map[bool]string{true: sql92test.True, false: sql92test.False}[e.Matches(sql92test.MessageProperties)]
			}
			if got != c.Want {
				t.Errorf("%s: %s, want %s (%v)", s, got, c.Want, err)
			}
		}
	}
}

func FuzzCompile(f *testing.F) {
	f.Add("a = 'x' AND NOT (b IN ('1', '2')) OR c CONTAINS ':b:'")
	f.Fuzz(func(_ *testing.T, s string) {
		if e, err := sql92.Compile(s); err == nil {
			e.Matches(sql92test.MessageProperties)
		}
	})
}

func TestDepthIsBounded(t *testing.T) {
	const depth = 10_000
	for _, c := range [][2]string{{"(", ")"}, {"NOT ", ""}, {"+ ", ""}, {"- ", ""}} {
		s := strings.Repeat(c[0], depth) + "a" + strings.Repeat(c[1], depth)
		if _, err := sql92.Compile(s); err == nil || !strings.Contains(err.Error(), "too deep") {
			t.Errorf("%q %d times: got %.100v, want it refused as too deep", c[0], depth, err)
		}
	}
}
