package run

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/reporting"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// IsRollback reports whether a rollback is in progress, or has ended the release.
func (s State) IsRollback() bool { return s.Rollback || s.ByRollback }

// rollback accepts a rollback in every state in which it has something to do. It continues a rollback
// that has stopped. [Record.chooseRollback] may find a better way, because it knows the processes.
func (m *Machine) rollback(s State, refuse refuseFunc) (State, error) {
	switch {
	case s.IsAbandoned:
		return refuse("release %s was abandoned; release the older version again", m.plan.Release)
	case s.Status == GivenUp:
		return refuse("both colours have the code from before release %s; release an older version with a plan", m.plan.Release)
	case s.IsRollback() && s.Status != Failed && s.Status != Paused:
		return refuse("the release is already being rolled back")
	case s.Rollback:
		s.Status, s.Was = Running, ""
		return s, nil
	case s.Status == Aborting:
		s.ByRollback = true
		return s, nil
	case s.Status == Aborted:
		return State{Status: Running, Back: true, ByRollback: true, Deployed: s.Deployed}, nil
	case s.Back:
		s.Status, s.Was, s.ByRollback = Running, "", true
		return s, nil
	case s.Status == Completed, m.Step(s).Phase == plan.Redeploying, m.Step(s).Phase == plan.Balancing:
		return m.redeployBoth(m.plan.First.Other(), ""), nil
	case !s.Deployed && m.Step(s).Kind != plan.Activate: // both colours have the old code
		return State{Status: Running, Back: true, ByRollback: true}, nil
	}
	s, err := m.abort(s, Abort, refuse)
	s.ByRollback = true
	return s, err
}

// redeployBoth returns the first state of a rollback that restores one colour, and then the other.
func (m *Machine) redeployBoth(lead sdk.Color, why string) State {
	return State{Status: Running, Deployed: true, Rollback: true, Reversed: lead == m.plan.First, Why: why}
}

// withoutDelays removes gates, holds and confirmations from the steps. A manual deployment still waits.
func withoutDelays(steps []plan.Step) []plan.Step {
	for i, s := range steps {
		steps[i] = plan.Step{Phase: s.Phase, Kind: s.Kind, Color: s.Color, Share: s.Share, Manual: s.Kind == plan.Person}
	}
	return steps
}

// chooseRollback prepares the record for the input [Rollback]. It chooses an abort while the second
// colour can serve with the old code, and otherwise the deployment of both colours. It does no I/O.
func (r *Record) chooseRollback(st *store.Status) {
	r.recordDownAtRollback(st)
	if r.State.Rollback || !r.State.Deployed {
		return
	}
	phase, lost := r.Step().Phase, r.servicesWithoutOldCode(st)
	if !r.State.ByRollback && r.mayBeReconnecting(st, lost) { // the abort waits for them
		r.awaitedServices, lost = lost, nil
	}
	isAborted := r.State.Status == Aborting || r.State.Status == Aborted
	r.whyNoAbort = r.whyRollbackMustDeploy(st, lost)
	switch {
	case phase == plan.Redeploying && !isAborted && r.whyNoAbort == "":
		r.rollbackState = &State{Status: Aborting, At: r.State.At, Deployed: true, ByRollback: true}
	case len(lost) > 0, phase == plan.Balancing, phase == plan.Redeploying && !isAborted:
		r.rollbackState = new(r.machine.redeployBoth(r.leastUsefulColor(st), ""))
		for _, color := range sdk.Colors {
			code := r.Code.Of(color)
			for _, service := range slices.Concat(lostServices(st, color), r.downServices(st, color, nil)) {
				if !slices.Contains(code.Unknown, service) && !r.staysDown(service, OldCode) {
					code.Unknown = append(slices.Clip(code.Unknown), service)
				}
			}
			r.Code = r.Code.With(color, code)
		}
	}
}

// servicesWithoutOldCode returns the services that the second colour lacks to take all traffic.
func (r *Record) servicesWithoutOldCode(st *store.Status) []string {
	second := r.First().Other()
	lost := lostServices(st, second)
	if len(st.Processes) == 0 && !r.State.ByRollback { // without any report, an abort is tried first
		return lost
	}
	return append(lost, excludeStrings(r.downServices(st, second, nil), slices.AppendSeq(slices.Clone(lost), maps.Keys(r.Facts.Down)))...)
}

// whyRollbackMustDeploy says why the second colour cannot take all traffic at once; "" if it can. lost lists
// the services that it has no process of.
func (r *Record) whyRollbackMustDeploy(st *store.Status, lost []string) string {
	switch second, phase := r.First().Other(), r.Step().Phase; {
	case phase == plan.Balancing, phase == plan.Redeploying && r.hasRejectedSecondColor():
		return "both colours have the new code"
	case len(lost) > 0:
		return r.describeLostOldCode(lost[0])
	case phase != plan.Redeploying:
	case st.Unreadable != "":
		return "it is unknown whether the old code still runs: " + st.Unreadable
	case st.Channel.StageOf(second) == sdk.Out:
		return r.whyOldCodeCannotServe(st, second)
	}
	return ""
}

func (r *Record) describeLostOldCode(service string) string {
	return fmt.Sprintf("%s has no process of service %s with the old code", r.First().Other(), service)
}

// recordDownAtRollback records the services that are down, and that a rollback cannot mend.
func (r *Record) recordDownAtRollback(st *store.Status) {
	if st.Unreadable != "" {
		return
	}
	down := map[string]string{}
	for _, color := range sdk.Colors {
		other := r.serviceVersions(st, color.Other())
		for _, service := range r.downServices(st, color, nil) {
			_, runsElsewhere := other[service]
			isUnrelated := !r.State.Deployed || !r.changesService(service) && !runsElsewhere
			if isUnrelated || r.staysDown(service, r.Code.Of(color).Runs) {
				down[service] = r.Facts.Before[service]
			}
		}
	}
	r.Facts.Down = down
}

// leastUsefulColor returns the colour that users miss least while it gets the old code.
func (r *Record) leastUsefulColor(st *store.Status) sdk.Color {
	ch, first, second := st.Channel, r.First(), r.First().Other()
	switch {
	case ch.StageOf(second) == sdk.Out:
		return second
	case ch.StageOf(first) == sdk.Out, ch.Zero != nil && ch.Zero.Color == first:
		return first
	case len(r.downServices(st, first, nil)) > len(r.downServices(st, second, nil)):
		return first
	}
	return second
}

// rerouteRollback returns the input that follows the work on a state, and its reason. If the abort of a rollback has
// failed because the old code is gone, the rollback deploys that code instead.
func (r *Runner) rerouteRollback(ctx context.Context, rec *Record, in Input, why string) (Input, string) {
	if in != Fail || rec.State.Status != Aborting || !rec.State.ByRollback {
		return in, why
	}
	if st, err := r.fencedStore(rec).Status(ctx, rec.Channel); err == nil {
		if rec.chooseRollback(st); rec.rollbackState != nil {
			why = reasonToGoBack(rec.Log) + "; the old code must be deployed before it gets traffic, because " + rec.whyNoAbort
			return Rollback, strings.TrimPrefix(why, "; ")
		}
	}
	return in, why
}

// StatusText returns the status in words for an operator. It tells a rollback from a release.
func (s State) StatusText() string {
	switch {
	case s.IsAbandoned:
		return "abandoned"
	case s.IsRollback() && s.Over():
		return resultRolledBack
	case s.IsRollback():
		return string(s.Status) + " in its rollback"
	}
	return string(s.Status)
}

// abortsWithoutReports reports whether a rollback begins its abort before it reads the processes, because that
// would take long. If the old code turns out to be gone, [Runner.rerouteRollback] deploys it.
func (r *Runner) abortsWithoutReports(ctx context.Context, rec *Record) bool {
	if phase := rec.Step().Phase; phase != plan.Ramping && phase != plan.Verifying || rec.State.ByRollback {
		return false
	}
	ch, err := r.loadChannel(ctx, rec.Channel)
	return err == nil && reporting.IsLarge(ch) && ch.Share.Of(rec.First()) > 0 && ch.StageOf(rec.First().Other()) != sdk.Out
}
