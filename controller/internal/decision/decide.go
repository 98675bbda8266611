package decision

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// Decision is the result of [Decide]. It has Begin or Input, or neither.
type Decision struct {
	// Begin is the code of a release that begins. That release replaces one that is not over.
	Begin Code
	// IsRevert means that the release only takes services back to their previous versions.
	IsRevert bool
	// IsFix means that the release changes a service that is down.
	IsFix bool

	// Input is an input to the last release. If it takes the release back, one of the lists below says why.
	Input record.Input
	// Interrupters lists the services whose changes take the place of the release. None of its code is in doubt.
	Interrupters []string
	// Faulty lists the services for which a step has failed. The input rejects their changes.
	Faulty []string
	// Postponed lists the services that let other changes go first: those that have failed to return to their kept
	// versions, or all of a release that has failed for no known service.
	Postponed []string
	// IsUrgent means that the decision must not wait for further changes of the templates.
	IsUrgent bool
}

// IsEmpty reports whether the controller has nothing to do.
func (d Decision) IsEmpty() bool { return d.Begin == nil && d.Input == "" }

// Decide returns what the states of the services do to the releases of their channel.
func Decide(s Situation) Decision {
	t, last := s.Table(), s.Last
	next := s.nextChanges(t)
	hasFix := slices.ContainsFunc(next, func(c Service) bool { return c.rank() == rankFix })
	begin := Decision{Begin: t.codeWith(next), IsFix: hasFix, IsRevert: len(next) > 0 && len(next.Select(Service.IsRevert)) == len(next)}
	mayRollBack := last.isAccepted() && t.undoes(last) && last.acceptsInput(record.Rollback)
	switch {
	case mayRollBack && (last.IsRunning() || !hasFix):
		return Decision{Input: record.Rollback, Interrupters: last.Members()}
	case !last.IsRunning():
		if len(next) > 0 || !s.waitsForMembers() && slices.ContainsFunc(t, func(c Service) bool { return c.isSplit }) {
			return begin
		}
	case last.State.Status == record.Aborting: // only a complete abort can be replaced or given up
	case last.State.Status == record.Aborted && len(next) > 0:
		return begin
	case last.State.Status == record.Aborted:
		if !t.hasRejectionOf(last) && !last.isGoingBack() && last.acceptsInput(record.GiveUp) { // otherwise it may be retried
			return Decision{Input: record.GiveUp}
		}
	case !last.isNewCodeAccepted() && !last.State.IsRollback():
		return t.decideBeforeAcceptance(last)
	case last.hasOutdatedPlan && last.acceptsInput(record.Pause): // only a halted rollback can be replaced
		return Decision{Input: record.Pause, IsUrgent: true}
	case last.hasOutdatedPlan:
		return Decision{Begin: last.Old(), IsRevert: true, IsUrgent: true}
	// From here on, the old code is not ready to take the traffic. So only a halted release can be replaced.
	case last.State.Status == record.Failed && len(next) > 0, last.State.Status == record.Paused && hasFix:
		return begin
	case hasFix && !t.hasRejectionOf(last): // the rollback of rejected code goes first
		return Decision{Input: record.Pause}
	}
	return Decision{}
}

func (t Table) decideBeforeAcceptance(last *Progress) Decision {
	lowest, running := t.ranksOf(last)
	members, hasFailed := t.Select(func(s Service) bool { return s.IsMember }), last.State.Status == record.Failed
	if last.isGoingBack() { // the new code has no users, and only a fix cannot wait
		members, running = nil, rankFix
	}
	stopping := members.Select(func(s Service) bool {
		// An abort of a revert gives users back to the code that its team has left.
		stopsRevert := s.State != v1alpha1.ServiceInvalid && s.target == s.Running || hasFailed && s.HasChange()
		// The ranks must part before the ramp, because the runner skips it for all services if one is down.
		outranksOthers := s.rankOf(last.New()[s.Name]) > lowest && last.State.Deployed && !last.hasNewCodeShare()
		return s.isWithdrawn && (running != rankRevert || stopsRevert) || outranksOthers
	})
	failed := members.Select(func(s Service) bool { return hasFailed && s.isFaulty && !s.isWithdrawn })
	faulty := failed.Select(func(s Service) bool { return !s.isReturning }) // a failed step rejects no kept version
	overtaking := t.Select(func(s Service) bool { return s.overtakes(running, last) })
	d := Decision{Input: record.Abort, IsUrgent: len(stopping) > 0}
	switch {
	case !last.acceptsInput(record.Abort):
		return Decision{}
	case len(faulty) > 0 && slices.ContainsFunc(t, func(s Service) bool { return s.HasChange() || s.isWithdrawn }):
		d.Faulty = faulty.Names()
	case len(stopping) > 0: // each further step would give users to code that must not get them
		d.Interrupters = stopping.Names()
	case hasFailed && slices.ContainsFunc(t, func(s Service) bool { return s.HasChange() && s.Turn != v1alpha1.TurnLater }):
		d.Postponed = members.prefer(func(s Service) bool { return s.isReturning && s.isFaulty }).Names()
	case len(overtaking) > 0:
		d.Interrupters = overtaking.Names()
	default:
		return Decision{}
	}
	return d
}

// undoes reports whether all teams of a release want their versions from before it, and nothing else has changed since.
// A rollback is then enough, because that combination has run.
func (t Table) undoes(p *Progress) bool {
	members := t.Select(func(s Service) bool { return p.changes(s.Name) })
	return len(members) > 0 && maps.Equal(t.codeWith(nil), p.New()) && !slices.ContainsFunc(members, func(s Service) bool {
		return s.State != v1alpha1.ServiceWaiting || s.Wanted != s.Previous || s.Wanted != p.Old()[s.Name] || s.isSplit
	})
}
