package world

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestStopExcusesHarmUntilTheReleaseContinues(t *testing.T) {
	type change struct {
		input record.Input
		state record.State
	}
	fail := change{record.Fail, record.State{Status: record.Failed}}
	abort := change{record.GateBad, record.State{Status: record.Aborting}}
	ask := change{"ask", record.State{Status: record.Waiting, IsAsking: true}}
	retry := change{record.Retry, record.State{Status: record.Running}}
	promote := change{record.Continue, record.State{Status: record.Running}}
	retryWayBack := change{record.Retry, record.State{Status: record.Running, Back: true}}
	for name, tt := range map[string]struct {
		changes     []change
		wantExcused bool
	}{
		"failed step":           {[]change{fail}, true},
		"retry of that step":    {[]change{fail, retry}, false},
		"retry after an abort":  {[]change{abort, retry}, false},
		"accepted question":     {[]change{ask, promote}, false},
		"retry on the way back": {[]change{abort, fail, retryWayBack}, true},
	} {
		j := judge{attempt: attempt{isHarmAnnounced: true}}
		for _, c := range tt.changes {
			j.trackStops(&record.Record{State: c.state}, record.Change{Input: c.input, Status: c.state.Status})
		}
		if want := (attempt{isStopped: tt.wantExcused, isHarmAnnounced: tt.wantExcused}); j.attempt != want {
			t.Errorf("%s: got %+v, want %+v", name, j.attempt, want)
		}
	}
}
