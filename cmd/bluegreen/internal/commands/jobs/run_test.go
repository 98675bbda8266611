package jobs

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

// A manual run also starts if the clock of this machine is behind.
func TestManualRunStartsIfLocalClockIsBehind(t *testing.T) {
	now := time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)
	if got := nextUnusedTriggerTime(now.Add(time.Microsecond), &jobStatus{Items: []status.JobItem{{Fire: now}}}); !got.After(now) {
		t.Errorf("right after a fire: got %s", got)
	}
	for last, want := range map[time.Duration]time.Duration{-time.Second: 0, 30 * time.Second: 30*time.Second + time.Millisecond, time.Hour: 0} {
		s := &jobStatus{Items: []status.JobItem{{}, {Fire: now.Add(last)}}}
		if got := nextUnusedTriggerTime(now, s); !got.Equal(now.Add(want)) {
			t.Errorf("last fire %s from now: got %s", last, got.Sub(now))
		}
	}
}
