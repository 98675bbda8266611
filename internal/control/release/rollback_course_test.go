package release

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestCourseOfARollback(t *testing.T) {
	lacks, cannot := RollbackPreview{CannotDeploy: "not given", LacksCommand: true}, RollbackPreview{CannotDeploy: "no shell"}
	aborts := func(p RollbackPreview) RollbackPreview { p.Aborts = true; return p }
	shifts := func(p RollbackPreview) RollbackPreview { p.ShiftsFirst = true; return p }
	for name, tt := range map[string]struct {
		preview          RollbackPreview
		isBegun          bool
		command, service RollbackCourse // without another runner
	}{
		"it can deploy":                 {RollbackPreview{}, false, RunsHere, RunsHere},
		"no command":                    {lacks, false, ChangesNothing, ChangesNothing},
		"no command, but an abort":      {aborts(lacks), false, OnlyAborts, WaitsAtDeployment},
		"no command, but a first shift": {shifts(lacks), false, WaitsAtDeployment, WaitsAtDeployment},
		"no command in a rollback":      {lacks, true, WaitsAtDeployment, WaitsAtDeployment},
		"no shell":                      {shifts(cannot), true, ChangesNothing, ChangesNothing},
		"no shell, but an abort":        {aborts(cannot), false, OnlyAborts, OnlyAborts},
	} {
		withRunner := HandsOver
		if tt.preview.CannotDeploy == "" {
			withRunner = RunsHere
		}
		for caller, want := range map[Caller]RollbackCourse{Command: tt.command, IdleService: tt.service, RunningService: tt.service, Viewer: withRunner} {
			for hasRunner, want := range map[bool]RollbackCourse{false: want, true: withRunner} {
				if got := chooseCourse(&tt.preview, caller, tt.isBegun, func() bool { return hasRunner }); got != want {
					t.Errorf("%s, caller %d, another runner: %t: got the course %d, want %d", name, caller, hasRunner, got, want)
				}
			}
		}
	}
}

func TestRollbackReturnsWhatItHasDone(t *testing.T) {
	cannotDeploy := []Option{WithDeployer(nil), WithCommands(&given.Set{})}
	for name, tt := range map[string]struct {
		options              []Option
		isStored, hasAborted bool
		status               record.Status
	}{
		"a command leaves the abort to its runner": {nil, true, false, record.Aborting},
		"a service does not wait for a runner":     {[]Option{WithCaller(IdleService)}, true, true, record.Running},
		"a command that cannot deploy only aborts": {cannotDeploy, false, true, record.Aborted},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.beginAndRun(quickPlan+"verify: {manual: true}\n", record.Waiting)
				r := w.newRunner(tt.options...)
				p, err := r.PreviewRollback(t.Context(), "checkout")
				if err != nil {
					t.Fatal(err)
				}
				done, err := r.Rollback(t.Context(), p, "wrong totals")
				if err != nil || done.AbortError != nil || (done.Record != nil) != tt.isStored || done.HasAborted != tt.hasAborted {
					t.Errorf("got %+v, %v; want it stored: %t, and aborted: %t", done, err, tt.isStored, tt.hasAborted)
				}
				if rec := w.wantStateAfter(time.Second, tt.status, ""); rec.State.IsRollback() != tt.isStored {
					t.Errorf("got %+v, want a rollback: %t", rec.State, tt.isStored)
				}
			})
		})
	}
}
