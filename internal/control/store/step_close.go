package store

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Close drains a colour and returns the certificate. The other colour must be full. Close does
// one step after the other: it removes the share, moves consumer groups and jobs to the other
// colour, waits until no work is in flight, disables the colour in the registry, and certifies
// that nothing starts on it. Unless forced, it waits for job runs without a limit. For a colour that is
// withdrawn, Close continues like [Store.Abort].
func (s *Store) Close(ctx context.Context, channel string, color sdk.Color) (*Certificate, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	if err := transition.CheckActive(op.doc.Channel, color); err != nil {
		return nil, err
	}
	if err := transition.CheckOtherColorIsFull(op.doc.Channel, color); err != nil {
		return nil, err
	}
	d := newDrain(op, color)
	if op.doc.IsWithdrawn(color) {
		return finishWithdrawal(ctx, op, color)
	}
	if op.doc.Stage.Of(color) != sdk.Out {
		if len(op.scope.Unrelated) > 0 { // one of them may have become a caller
			op.findScope(ctx)
		}
		if err := awaitNoFaults(ctx, op, exclusiveShare(color.Other())); err != nil {
			return nil, err
		}
		if err := awaitDrain(ctx, op); err != nil {
			return nil, err
		}
		if err := d.drainAndTakeOut(ctx); err != nil {
			return nil, err
		}
	}
	return d.certify(ctx)
}

// finishWithdrawal closes a colour that an abort or an emergency stop has withdrawn.
func finishWithdrawal(ctx context.Context, op *operation, color sdk.Color) (*Certificate, error) {
	if err := withdraw(ctx, op, color, false); err != nil {
		return nil, err
	}
	if err := awaitFinishingJobs(ctx, op, color, nil); err != nil {
		return nil, err
	}
	return newDrain(op, color).FinishWithdrawal(ctx)
}

// WaitJobRuns waits without a limit until the processes of the services may be restarted after [Store.Abort]. An abort
// lets the run of a job finish if both colours have the same version.
func (s *Store) WaitJobRuns(ctx context.Context, channel string, color sdk.Color, services []string) error {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return err
	}
	return awaitFinishingJobs(ctx, op, color, services)
}

// Abort removes a colour from the release at once. The first publish takes away its share,
// consumer groups and jobs, without a wait before it, and sets the deadline of [WithAbortLimit]. Abort
// takes the colour out when its work has ended, at the latest at the deadline. It then certifies the
// colour whether its processes answer, hang or are gone; the certificate lists the abandoned work.
// Concurrent and repeated calls share one deadline. If hard is true, the first publish takes the colour
// out, and requests in flight on it continue as cross-colour calls. Unless forced,
// Abort refuses if the other colour is [Down]; after an outage, that colour first gets 45 s to reconnect.
//
// Abort returns the certificate. After an error, the channel's document shows whether the colour
// has lost its share and whether it is out.
func (s *Store) Abort(ctx context.Context, channel string, color sdk.Color, hard bool) (*Certificate, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	err = withdraw(ctx, op, color, hard)
	for attempt := 1; errors.Is(err, sdk.ErrConflict) && attempt < documents.MaxAttempts; attempt++ {
		if op, err = beginOperation(ctx, s, channel); err != nil {
			return nil, err
		}
		err = withdraw(ctx, op, color, hard)
	}
	if err != nil {
		return nil, err
	}
	cert, err := newDrain(op, color).FinishWithdrawal(ctx)
	if err != nil {
		return cert, err
	}
	if op.settings.Fence == 0 { // a runner stores such code with its release
		err = checkUnstoppedCode(op, color)
	}
	if !op.settings.AllowMixedVersions {
		err = errors.Join(err, checkVersionsAfterAbort(op, color.Other()))
	}
	return cert, err
}

// checkUnstoppedCode returns an error if the code of an aborted colour still works. Without a plan, only its version
// tells that code from the one of the remaining colour.
func checkUnstoppedCode(op *operation, aborted sdk.Color) error {
	if op.doc.Versions == nil {
		return nil
	}
	remaining := op.doc.Versions.Of(aborted.Other())
	var found preflight.Findings
	op.roster.WithLock(func(r *roster.Roster) {
		found = op.Findings(r, preflight.Back, func(s *preflight.Snapshot, _ *preflight.Channel) {
			s.IsWayBack = true
			s.MayHaveNewCode = func(id sdk.Identity) bool { return remaining[id.Service] != "" && id.Version != remaining[id.Service] }
		}).With(preflight.FailAtEnd)
	})
	if len(found) == 0 {
		return nil
	}
	return textAbortedWithFindings.NewError(op.doc.Name, message.Color(aborted), found.Message())
}

// withdraw publishes the first step of an abort with its deadline, unless the rules already have it. It returns an
// error if the other colour lacks a service, so that the last processes of that service stay in.
func withdraw(ctx context.Context, op *operation, color sdk.Color, hard bool) error {
	if err := transition.CheckActive(op.doc.Channel, color); err != nil {
		return err
	}
	if op.doc.Stage.Of(color) == sdk.Out {
		return publishWithdrawal(ctx, op, color, false)
	}
	letCallersReconnect(op, color.Other())
	down, err := findDownServices(ctx, op, color.Other())
	if err != nil {
		return err
	}
	refusal := refuseDownServices(op, down)
	if refusal == nil {
		return publishWithdrawal(ctx, op, color, hard)
	}
	if !mayBypass(op, down) {
		return refusal
	}
	if err := publishWithdrawal(ctx, op, color, false); err != nil {
		return err
	}
	return transition.NewRuleError(transition.RuleS2, op.doc.Channel, textCannotDrain.NewError(message.Color(color), fleet.DescribeAll(down)))
}

func publishWithdrawal(ctx context.Context, op *operation, color sdk.Color, hard bool) error {
	step, note := transition.BeginAbort, noteAbortShare
	if hard {
		op.observeProcesses(ctx, noBlockers) // dead processes must not count in the proof that the other colour serves
		step, note = transition.AbortImmediately, noteAbortHard
	} else if op.doc.IsWithdrawn(color) {
		return nil
	} else if err := awaitOpenedColor(ctx, op, color.Other()); err != nil {
		return err
	}
	next, err := step(op.doc.Channel, color)
	if err != nil {
		return err
	}
	setDeadline(op, next, color)
	return op.Publish(ctx, next, nil, note.New(message.Color(color)))
}

// letCallersReconnect makes an abort wait for missing processes before it takes a colour out. They may be reconnecting
// after an outage that this command has not seen, and their requests would mix old and new code. The traffic has moved
// by then, so users lose no time, unless the remaining colour is waived too: it has the same code, and must be deployed.
func letCallersReconnect(op *operation, remaining sdk.Color) {
	if slices.ContainsFunc(op.doc.Services, func(service string) bool { return !op.doc.IsWaived(service, remaining) }) {
		op.awaitsMissingSince = time.Now()
	}
}

// openedColorLimit is the longest delay of an abort by a colour that has just been opened.
const openedColorLimit = 30 * time.Second

// awaitOpenedColor waits until callers see a colour that has been opened and has had no share since. The
// runner that has opened it may still wait for that, or may have died. Without the wait, requests would
// mix old and new code. Processes of the aborted colour, and missing ones, cause no delay.
func awaitOpenedColor(ctx context.Context, op *operation, color sdk.Color) error {
	if op.doc.Stage.Of(color) != sdk.Registered || op.doc.DrainedColor() == color || op.settings.Force {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, openedColorLimit)
	defer cancel()
	isAborted := func(b fleet.Blocker) bool { return b.Color == color.Other() && op.doc.Has(b.Service) }
	// The abort goes on in any case. Its publish detects a replaced document.
	_ = op.Await(limited, waitConverged.New(), op.settings.Timeout, func(r *roster.Roster) []fleet.Blocker {
		return slices.DeleteFunc(op.convergenceBlockers(r), func(b fleet.Blocker) bool {
			return isAborted(b) || b.Kind != fleet.KindBlind && b.Kind != fleet.KindBehind
		})
	})
	return context.Cause(ctx)
}

// checkVersionsAfterAbort names the processes of the remaining colour that have another version. It
// returns an error if they get requests, because their service has no other process of the colour. The abort of
// a plan only warns of a service that the release has not changed.
func checkVersionsAfterAbort(op *operation, color sdk.Color) error {
	var unused, patched, serving []fleet.Blocker
	op.roster.WithLock(func(r *roster.Roster) {
		for _, b := range fleet.SortBlockers(r.WrongVersionBlockers(op.doc.Channel, color)) {
			isUnchanged := op.doc.Versions.Blue[b.Service] == op.doc.Versions.Green[b.Service]
			switch {
			case r.HasExpectedVersion(op.doc.Channel, b.Service, color):
				unused = append(unused, b)
			case isUnchanged && op.settings.protectsUsers():
				patched = append(patched, b)
			default:
				serving = append(serving, b)
			}
		}
	})
	if len(unused) > 0 {
		op.Warn(textStopUnused.New(fleet.DescribeAll(unused)))
	}
	if len(patched) > 0 {
		op.Warn(textUndeployedVersion.New(fleet.DescribeAll(patched)))
	}
	if len(serving) > 0 {
		return textOldCodeUnreached.NewError(op.doc.Name, message.Color(color.Other()), fleet.DescribeAll(serving))
	}
	return nil
}
