package run

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Possible returns the inputs that an operator can give now, and that take effect. All displays and
// messages use it. rec is the last release of the channel, or nil. Without st, the result does not
// consider the rules and the processes. Possible is pure.
func Possible(rec *Record, st *store.Status) []Input {
	if st != nil && IsByHand(rec, st.Channel) {
		if _, err := ColorToAbort(st); err != nil {
			return nil
		}
		return []Input{Abort, Rollback}
	}
	if rec == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(OperatorInputs), func(in Input) bool {
		return rec.checkInput(in, st) != nil || st != nil && rec.wouldBlock(in, st)
	})
}

// Possible returns the result of the function [Possible] for the present state of the record's channel.
func (r *Runner) Possible(ctx context.Context, rec *Record) []Input {
	st, _ := r.store.Status(ctx, rec.Channel) // without it, the record alone decides
	return Possible(rec, st)
}

// checkInput returns an error if the release does not accept an input. st may be nil.
func (r *Record) checkInput(in Input, st *store.Status) error {
	if _, err := r.machine.Next(r.State, in); err != nil {
		return fmt.Errorf("release of %s: %w", r.Channel, err)
	}
	switch {
	case st == nil:
	case in == Abort:
		return r.CheckAbort(st)
	case in != Rollback || r.State.Status != Completed:
	case st.Channel.IsActive():
		return fmt.Errorf("channel %s: %w: a manual release is in progress", r.Channel, ErrRuns)
	case st.Channel.Release.ID != r.Release():
		return fmt.Errorf("%s: %w: channel %s has had a manual release since release %s; release the old version with a plan", Rollback, ErrIllegal, r.Channel, r.Release())
	}
	return nil
}

// wouldBlock reports whether an input that the release accepts would only wait for the old code to come back.
func (r *Record) wouldBlock(in Input, st *store.Status) bool {
	return (in == Abort || in == GiveUp) && len(lostServices(st, r.First().Other())) > 0
}

// lostServices returns the services of which a serving colour has no process with the expected version left.
func lostServices(st *store.Status, color sdk.Color) (lost []string) {
	isServed := map[string]bool{}
	for _, p := range st.Processes {
		if p.Color == color && p.Role != fleet.RoleVacant && toFleetProcess(&p).HasExpectedVersion(st.Channel) {
			isServed[p.Service] = true
		}
	}
	for _, f := range st.Faults {
		if f.Color == color && !isServed[f.Service] && !slices.Contains(lost, f.Service) {
			lost = append(lost, f.Service)
		}
	}
	return lost
}

// withPossibleCommands adds the possible commands to the refusal of an input.
func withPossibleCommands(err error, channel string, possible []Input) error {
	if len(possible) == 0 {
		return err
	}
	commands := make([]string, len(possible))
	for i, in := range possible {
		commands[i] = fmt.Sprintf("\"bluegreen %s %s\"", in, channel)
	}
	return fmt.Errorf("%w; possible now: %s", err, strings.Join(commands, ", "))
}

// prepareInput returns an error if the release does not accept an input. It writes nothing.
func (r *Runner) prepareInput(ctx context.Context, rec *Record, in Input) error {
	if err := rec.checkInput(in, nil); err != nil {
		return withPossibleCommands(err, rec.Channel, r.Possible(ctx, rec))
	}
	switch in {
	case Abort:
		return r.checkAbortPossible(ctx, rec)
	case Retry:
		return r.rewindToLastShare(ctx, rec)
	case Rollback:
		if r.abortsWithoutReports(ctx, rec) {
			return nil
		}
		st, err := r.fencedStore(rec).Status(ctx, rec.Channel)
		if err != nil {
			return err
		}
		if err := rec.checkInput(in, st); err != nil {
			return err
		}
		if rec.State.Back || rec.State.Rollback { // the input continues these steps, as a retry does
			if err := r.rewindToLastShare(ctx, rec); err != nil {
				return err
			}
		}
		rec.chooseRollback(st)
		return r.prepareConfigRollback(ctx, rec)
	}
	return nil
}
