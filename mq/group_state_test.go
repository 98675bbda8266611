package mq

import (
	"testing"
	"time"
)

func TestVacancyNeedsTimeAndGrowth(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	first := vacancy{}.next(began, 5, 1, time.Minute)
	for name, c := range map[string]struct {
		after   time.Duration
		backlog int64
		want    bool
	}{"a restart": {30 * time.Second, 50, false}, "a quiet topic": {time.Hour, 5, false}, "growth": {time.Minute, 6, true}} {
		if got := first.next(began.Add(c.after), c.backlog, 1, time.Minute).isGrowing; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
