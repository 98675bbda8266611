package release

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

const (
	planWithGate = commandPlanHead + "ramp: {steps: [50], hold: 10s}\n" +
		"gates: [{name: smoke, url: 'http://127.0.0.1:1/smoke-test', patience: 1s, noAnswer: pass}]\n"
	commandPlanHead = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {command: none}\n"
	plainReceiver   = "notify: [{url: 'http://127.0.0.1:1/', events: [needs-person]}]\n"
)

// runWithCommands begins a release on another host, and runs it with a set of commands until stop is called.
func (w *testCluster) runWithCommands(text string, commands *given.Set, opts ...Option) (stop func()) {
	if _, err := w.newRunner().Begin(w.t.Context(), text); err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	r := w.newRunner(append(opts, WithCommands(commands), WithLogger(slog.New(slog.DiscardHandler)))...)
	running.Go(func() { _, _ = r.Run(ctx, "checkout") })
	return func() { cancel(); running.Wait() }
}

func (w *testCluster) wantStateAfter(d time.Duration, status record.Status, step plan.Kind) *record.Record {
	w.t.Helper()
	<-time.After(d)
	rec, err := w.newRunner().Get(w.t.Context(), "checkout")
	if err != nil || rec.State.Status != status || step != "" && rec.Step().Kind != step {
		w.t.Fatalf("got %+v at %s and %v, want %s at %q", rec.State, rec.Step(), err, status, step)
	}
	return rec
}

func TestRunnerWaitsForAGateThatItWasNotGiven(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat, commands := newFakeChat(t), &given.Set{}
		defer w.runWithCommands(planWithGate+plainReceiver, commands)()
		rec := w.wantStateAfter(8*time.Minute, record.Holding, plan.Share)
		chat.wantCounts(t, map[string]int{`"why":"the step waits: the runner ann was not given the command of gate smoke`: 1})
		_ = commands.Add(given.Of(rec.ParsedPlan())...)
		w.wantStateAfter(15*time.Minute, record.Completed, "")
	})
}

func TestRunnerThatLacksAGateStillAborts(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		defer w.runWithCommands(planWithGate, &given.Set{})()
		w.wantStateAfter(8*time.Minute, record.Holding, plan.Share)
		w.startShopTraffic(failNewCodeAtRate(0.4))
		w.wantStateAfter(2*time.Minute, record.Aborted, "")
	})
}

func TestRunnerDrainsNothingWithoutItsDeployment(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat := newFakeChat(t)
		defer w.runWithCommands(commandPlanHead+"ramp: {steps: []}\n"+plainReceiver, &given.Set{}, WithDeployer(nil))()
		rec := w.wantStateAfter(time.Minute, record.Running, plan.Activate)
		chat.wantCounts(t, map[string]int{`"why":"the step waits: the runner ann was not given the command of deploy.command`: 1})
		if a, err := w.newRunner().ReadAttendance(t.Context(), rec); err != nil || !a.Blocked.LacksCommand || !strings.Contains(a.Blocked.Platform.String(), "bluegreen run checkout") {
			t.Errorf("got the blockers %+v and %v, want the missing command and its remedy", a.Blocked, err)
		}
		if _, err := w.newRunner().Run(t.Context(), "checkout"); err != nil { // a runner with a deployment is not in the way
			t.Fatal(err)
		}
		w.wantStateAfter(0, record.Completed, "")
	})
}

func TestAbortSendsNoVariableThatWasNotGiven(t *testing.T) {
	t.Setenv("CHAT", "http://127.0.0.1:1/")
	for _, isGiven := range []bool{false, true} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			chat, commands, want := newFakeChat(t), &given.Set{}, 0
			text := shopPlan + "notify: [{urlFromEnv: CHAT, events: [aborted]}]\n"
			w.runUntilStep(text, "share blue=1 green=99", record.Holding)
			if isGiven {
				_, want = commands.AddFile(text), 1
			}
			if rec, err := w.newRunner(WithCommands(commands)).Abort(t.Context(), "checkout", ""); err != nil || rec.State.Status != record.Aborted {
				t.Fatalf("got %v and %v, want an aborted release", rec, err)
			}
			chat.wantCounts(t, map[string]int{`"event":"aborted"`: want})
		})
	}
}
