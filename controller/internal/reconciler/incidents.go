package reconciler

import (
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// Reasons of the Warning events of a release.
const (
	reasonHarm       = "UsersHarmed"
	reasonAborted    = "Aborted"
	reasonRolledBack = "RolledBack"
	reasonWitness    = "Witness"
	reasonQuestion   = "Question"
)

// ordinaryDuration is how long a step may wait, or results may look worse without proof, before the status says so.
const ordinaryDuration = 30 * time.Second

// conditionTimer measures how long a condition has held without interruption.
type conditionTimer struct{ since time.Time }

// isOverdue takes the present value of the condition, and reports whether it has held for [ordinaryDuration].
func (t *conditionTimer) isOverdue(holds bool) bool {
	if !holds {
		t.since = time.Time{}
	} else if t.since.IsZero() {
		t.since = time.Now()
	}
	return holds && time.Since(t.since) >= ordinaryDuration
}

// incidents returns what an operator must know about the running release, by the reason of its event.
func (f *findings) incidents() map[string]string {
	all, p := map[string]string{}, f.state.Progress
	if !p.IsRunning() {
		return all
	}
	subject := "release " + p.Plan.Release
	if f.harm != "" {
		all[reasonHarm] = subject + ": " + f.harm
	}
	switch {
	case p.State.IsRollback():
		all[reasonRolledBack] = subject + " is " + describeTakeBack(f.state.Record)
	case p.IsTakenBack():
		all[reasonAborted] = subject + " is " + describeTakeBack(f.state.Record)
	case p.State.DeploysWitness():
		text := subject + " deploys the old code to one colour as a witness, to find out whether the new code causes the harm: "
		all[reasonWitness] = strings.TrimSuffix(text+lastReasonOf(f.state.Record, record.Witness), ": ")
	}
	if p.State.Status == record.Waiting && p.State.Why != "" { // a manual step of the plan has no reason
		all[reasonQuestion] = subject + " needs the decision of an operator: " + p.State.Why
	}
	return all
}

func lastReasonOf(rec *record.Record, in record.Input) string {
	for _, c := range slices.Backward(rec.Log) {
		if c.Input == in {
			return c.Why.String()
		}
	}
	return ""
}

// emitIncidents emits a Warning event for each incident that has begun since the last call.
func (w *statusWriter) emitIncidents(object *v1alpha1.Channel, f *findings) {
	if f.state == nil {
		return
	}
	present := f.incidents()
	for _, reason := range slices.Sorted(maps.Keys(present)) {
		if w.incidents[reason] == "" {
			w.emit(object, corev1.EventTypeWarning, reason, present[reason])
		}
	}
	w.incidents = present
}
