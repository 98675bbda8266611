package reconciler

import (
	"strings"
	"testing"
	"testing/synctest"

	"k8s.io/client-go/tools/events"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestStepShowsItsWaitOnlyWhenThatLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := beginRelease(t)
		if got := f.reconcile(); got.State != "running" || len(got.Blockers) > 0 {
			t.Errorf("got the state %s and the blockers %q, want a running step without blockers", got.State, got.Blockers)
		}
		if got := f.reconcileFor(ordinaryDuration).Blockers; len(got) == 0 || !strings.Contains(got[0], "pods ready") {
			t.Errorf("got the blockers %q, want the missing pods", got)
		}
	})
}

func TestEachIncidentIsOneWarningWithItsReason(t *testing.T) {
	const why = "order fails"
	for want, c := range map[string]struct {
		state record.State
		input record.Input
		harm  string
	}{
		reasonHarm:       {record.State{Status: record.Holding}, record.Done, why},
		reasonAborted:    {record.State{Status: record.Aborted}, record.GateBad, ""},
		reasonRolledBack: {record.State{Status: record.Running, Rollback: true}, record.Rollback, ""},
		reasonWitness:    {record.State{Status: record.Running, Rollback: true, Witness: true}, record.Witness, ""},
		reasonQuestion:   {record.State{Status: record.Waiting, Why: why}, record.Done, ""},
	} {
		rec, recorder := &record.Record{}, events.NewFakeRecorder(10)
		rec.State, rec.Log = c.state, []record.Change{{Input: c.input, Why: message.Text(why)}}
		f := &findings{harm: c.harm, state: &session.State{Record: rec, Progress: &decision.Progress{Plan: &plan.Plan{Release: "r1"}, State: c.state}}}
		w := statusWriter{events: recorder}
		w.emitIncidents(&v1alpha1.Channel{}, f)
		w.emitIncidents(&v1alpha1.Channel{}, f)
		close(recorder.Events)
		if got := <-recorder.Events; !strings.HasPrefix(got, "Warning "+want) || !strings.Contains(got, why) || len(recorder.Events) > 0 {
			t.Errorf("got the event %q and %d more, want one warning %s with %q", got, len(recorder.Events), want, why)
		}
	}
}
