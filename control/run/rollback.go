package run

import (
	"context"
	"fmt"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// rollback accepts a rollback when it is too late for an abort, also after the release is completed.
func (m *Machine) rollback(s State, refuse refuseFunc) (State, error) {
	switch {
	case s.Status == Completed:
	case s.Status == GivenUp:
		return refuse("both colours have the code from before release %s; release an older version with a plan", m.plan.Release)
	case s.Rollback:
		return refuse("the release is already being rolled back")
	case s.Status == Aborting || s.Status == Aborted:
		return refuse("the release is %s; give-up restores the old code", s.Status)
	case m.Step(s).Phase != plan.Redeploying && m.Step(s).Phase != plan.Balancing:
		return refuse("%s still has the old code; \"bluegreen abort %s\" returns to it at once", m.plan.First.Other(), m.plan.Channel)
	}
	return State{Status: Running, Deployed: true, Rollback: true}, nil
}

// reserveForRollback returns an error unless a completed release is still the last one that has
// changed the channel, and its services are free.
func (r *Runner) reserveForRollback(ctx context.Context, rec *Record) error {
	if rec.State.Status != Completed {
		return nil
	}
	doc, err := r.store.Document(ctx, rec.Channel)
	switch {
	case err != nil:
		return err
	case doc.IsActive():
		return fmt.Errorf("channel %s: %w: a manual release is in progress; abort that release instead", rec.Channel, ErrRuns)
	case doc.Release.ID != rec.Release():
		return fmt.Errorf("%s: %w: channel %s has had a manual release since release %s; release the old version with a plan", Rollback, ErrIllegal, rec.Channel, rec.Release())
	}
	return r.fencedStore(rec).Reserve(ctx, rec.Channel)
}

// StatusText returns the status in words for an operator. It tells a rollback from a release.
func (s State) StatusText() string {
	switch {
	case s.Rollback && s.Over():
		return resultRolledBack
	case s.Rollback:
		return string(s.Status) + " in its rollback"
	}
	return string(s.Status)
}
