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

// After an abort and a retry, a read may come between the new share and the joins of the new code.
func TestVacancyCountsForARevisionFromItsSecondRead(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	v := vacancy{}.next(now, 5, 1, time.Minute)
	for i, want := range []struct {
		revision int64
		interval time.Duration
	}{{1, 5 * time.Second}, {2, 10 * time.Second}} {
		v = v.next(now.Add(time.Hour), 50, 2, time.Minute)
		if got := v.readInterval(30 * time.Second); v.revision != want.revision || got != want.interval {
			t.Errorf("read %d: got revision %d and the interval %v, want %+v", i+1, v.revision, got, want)
		}
	}
}
