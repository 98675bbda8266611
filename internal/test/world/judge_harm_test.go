package world

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/control/run"
)

func TestStopExcusesHarmUntilTheReleaseContinues(t *testing.T) {
	type change struct {
		input run.Input
		state run.State
	}
	fail := change{run.Fail, run.State{Status: run.Failed}}
	abort := change{run.GateBad, run.State{Status: run.Aborting}}
	ask := change{"ask", run.State{Status: run.Waiting, IsAsking: true}}
	retry := change{run.Retry, run.State{Status: run.Running}}
	promote := change{run.Continue, run.State{Status: run.Running}}
	retryWayBack := change{run.Retry, run.State{Status: run.Running, Back: true}}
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
			j.trackStops(&run.Record{State: c.state}, run.Change{Input: c.input, Status: c.state.Status})
		}
		if want := (attempt{isStopped: tt.wantExcused, isHarmAnnounced: tt.wantExcused}); j.attempt != want {
			t.Errorf("%s: got %+v, want %+v", name, j.attempt, want)
		}
	}
}
