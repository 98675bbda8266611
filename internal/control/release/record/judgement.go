package record

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// IsFaulty reports whether a program may roll the release back without an operator: a gate has aborted its code, a
// deployment has failed, or a rollback has not ended. Other stops, such as those after a witness, may have
// a cause that a rollback does not remove.
func (r *Record) IsFaulty() bool {
	switch s := r.State; {
	case s.Over(), r.HasFailedTrial():
		return false
	case s.IsRollback():
		return true
	case s.Status == Aborting, s.Status == Aborted:
		return r.Conviction() != ""
	}
	return r.State.Status == Failed && r.Step().Kind == plan.DeployTo && !r.ReplacesWitness()
}

// Gates returns the names of the gates of the present step: those before it, those of its hold time
// and those that are checked all the time.
func (r *Record) Gates() (names []string) {
	step := r.Step()
	for _, i := range slices.Concat(step.Before, step.Gates, step.During) {
		if name := r.ParsedPlan().Gates[i].Name; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if phase := r.WatchPhase(); phase.CanStop() && len(step.During) == 0 && r.Watch().Traffic > 0 {
		names = append(names, r.HealthGate().Name)
	}
	return names
}

// Gate returns the plan's gate with the name; nil if there is none.
func (r *Record) Gate(name string) *plan.Gate {
	for i := range r.ParsedPlan().Gates {
		if r.ParsedPlan().Gates[i].Name == name {
			return &r.ParsedPlan().Gates[i]
		}
	}
	return nil
}

// Trial returns the input of [verdict.Judge] for a channel and its last release. The record may be nil. It
// returns false while a release with a plan is in a step without a comparison.
func (r *Record) Trial(ch *sdk.Channel, reports []sdk.Report, now time.Time) (verdict.Trial, bool) {
	t := verdict.Trial{Channel: ch, Reports: reports, Now: now}
	if r == nil || r.State.Over() {
		return t, true
	}
	t.New = r.First()
	t.Settings = r.ParsedPlan().Health()
	t.Accepted = r.Watch().Accepted
	t.Overload = verdict.Span(r.Watch().Overload)
	t.HadSharedHarm = r.Watch().HasWithheld()
	t.Unchanged = r.UnchangedServices(ch)
	t.Bystanders = r.Watch().Relations.Update(ch, t.Unchanged, reports).Bystanders
	if r.triesHosts() {
		t.New = r.WatchedPlan().First.Other()
		t.Settings = settingsForSecondColor(t.Settings)
		return t, true
	}
	step := r.Step()
	return t, step.Phase == plan.Ramping && step.Kind != plan.Open || step.Phase == plan.Verifying
}

// Baseline returns the requests that a service had on both colours before the first drain. The service "" stands
// for the requests of customers. Only Rate, Failed and P50 are set; Rate is 0 if there is no baseline.
func (r *Record) Baseline(service string) verdict.Load {
	l := r.Watch().Baseline.OfService(service)
	return verdict.Load{Rate: l.Rate, Failed: l.FailureRate(), P50: l.P50}
}
