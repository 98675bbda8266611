package record

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CauseDeployment is the [Change.Cause] of a deploy.command or deploy.url that has returned an error.
const CauseDeployment = "deployment"

// MayHaveNewCode reports whether a process may run code that the release has deployed. Its version decides if it
// names the old or the new code, and otherwise the time of its start.
func (r *Record) MayHaveNewCode(id sdk.Identity) bool {
	c := r.ChangeOf(id.Service)
	switch {
	case !r.State.Deployed || !c.IsChanged:
		return false
	case c.From != c.To && id.Version != "" && (id.Version == c.From || id.Version == c.To):
		return id.Version == c.To
	}
	return id.Start.After(r.untouchedUntil(r.First()))
}

// hasNoAcceptedDeployment reports whether each call that should deploy the new code has returned an error. A call that
// was interrupted does not count as one: its restarts may be queued.
func (r *Record) hasNoAcceptedDeployment() bool {
	if len(r.Log) == 0 || r.Log[0].Input != Begin || r.Replaces != nil && !r.Facts.Inherited.HasNoDeployment {
		return false
	}
	deployment := plan.Step{}
	if i := slices.IndexFunc(r.machine.steps, func(s plan.Step) bool { return s.Kind == plan.DeployTo }); i >= 0 {
		deployment = r.machine.steps[i]
	}
	hasFailed, isBack := false, false
	for i, c := range r.Log[1:] {
		if !isBack && c.Step == deployment.String() && r.Log[i].Status == Running && c.Input != Shift && c.Input != Override {
			if c.Cause != CauseDeployment {
				return false
			}
			hasFailed = true
		}
		isBack = isBack || c.Input == Rollback || c.Input == GiveUp
	}
	return hasFailed
}

// HasDeployedNothing reports whether the deployment has only returned errors, and the first colour still runs each
// changed service with the old code alone. Such a release can end without its script.
func (r *Record) HasDeployedNothing(st *store.Status) bool {
	if !r.hasNoAcceptedDeployment() || !st.Unreadable.IsZero() {
		return false
	}
	isRunning := map[string]bool{}
	for _, p := range st.Processes {
		if p.Color == r.First().Other() || p.Lane != "" || !p.Role.RunsCode() {
			continue
		}
		if r.MayHaveNewCode(p.Identity) {
			return false
		}
		isRunning[p.Service] = isRunning[p.Service] || p.Color == r.First()
	}
	return !slices.ContainsFunc(r.KnownServices(), func(service string) bool {
		c := r.ChangeOf(service)
		return c.IsChanged && !c.IsNew && !isRunning[service] && !r.StaysDown(service, OldCode)
	})
}

// isCorrectedBy reports whether the release has stopped without a deployment, and a plan deploys in another way.
func (r *Record) isCorrectedBy(p *plan.Plan) bool {
	hasStopped := r.State.Status == Failed || r.State.Status == Aborted
	if !hasStopped && r.State.Status != Aborting || !r.HasChangedNoCode() {
		return false
	}
	own, err := plan.ParseStage(r.Plan, r.Stage) // without the services that have joined
	return err == nil && !reflect.DeepEqual([]any{own.Deploy, own.Add, own.Remove, own.Replicas}, []any{p.Deploy, p.Add, p.Remove, p.Replicas})
}

// RepeatedFailure returns the input of an operator that has led to the same failure as the one before it: the same
// step has failed with the same cause, and no step of that kind has succeeded since. Otherwise it returns "".
func (r *Record) RepeatedFailure() (in Input) {
	log := r.logBeforeSuspension()
	if r.State.Status != Failed || len(log) == 0 || log[len(log)-1].Input != Fail {
		return ""
	}
	last := log[len(log)-1]
	for _, c := range slices.Backward(log[:len(log)-1]) {
		switch {
		case c.Input == Retry || c.Input == Rollback:
			in = cmp.Or(in, c.Input)
		case c.Step == last.Step && c.Input == Done && c.Status != Aborted && !c.IsRollback:
			return ""
		case c.Input == Fail && c.Status == Failed:
			if c.Step == last.Step && c.Cause == last.Cause && c.Event == last.Event {
				return in
			}
			return ""
		}
	}
	return ""
}
