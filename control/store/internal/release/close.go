package release

import (
	"context"
	"fmt"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/drain"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/precondition"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/control/store/internal/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Close drains a colour and returns the certificate. store.Store.Close has the details.
func Close(ctx context.Context, s *storage.Client, channel string, color sdk.Color) (*model.Certificate, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	if err := transition.CheckActive(op.Doc.Channel, color); err != nil {
		return nil, err
	}
	if err := transition.CheckOtherColorIsFull(op.Doc.Channel, color); err != nil {
		return nil, err
	}
	d := drain.New(op, color)
	if op.Doc.Stage.Of(color) != sdk.Out {
		if err := precondition.AwaitNoFaults(ctx, op, exclusiveShare(color.Other())); err != nil {
			return nil, err
		}
		if err := precondition.RefuseUncoloredInstances(op); err != nil {
			return nil, err
		}
		if err := precondition.AwaitReportsOfAllInstances(ctx, op); err != nil {
			return nil, err
		}
		if err := d.DrainAndTakeOut(ctx); err != nil {
			return nil, err
		}
	}
	return d.Certify(ctx)
}

// Abort removes a colour from the release at once. store.Store.Abort has the details.
func Abort(ctx context.Context, s *storage.Client, channel string, color sdk.Color, hard bool) (*model.Certificate, error) {
	op, err := operation.Begin(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	if err := transition.CheckActive(op.Doc.Channel, color); err != nil {
		return nil, err
	}
	d := drain.New(op, color)
	if op.Doc.Stage.Of(color) == sdk.Out {
		return certifyAbortedColor(ctx, op, d, color)
	}
	if err := precondition.RefuseIfColorIsDown(ctx, op, color.Other()); err != nil {
		return nil, err
	}
	if hard {
		op.ObserveProcesses(ctx, operation.NoBlockers) // dead processes must not count in the proof that the other colour serves
		next, err := transition.AbortImmediately(op.Doc.Channel, color)
		if err := op.Publish(ctx, next, err, "abort "+color.String()+" hard"); err != nil {
			return nil, err
		}
		return certifyAbortedColor(ctx, op, d, color)
	}
	if op.Doc.Share.Of(color) > 0 || op.Doc.Stage.Of(color) > sdk.Registered || transition.HasGuests(op.Doc.Channel, color) {
		next, err := transition.BeginAbort(op.Doc.Channel, color)
		if err := op.Publish(ctx, next, err, "abort "+color.String()+": no share"); err != nil {
			return nil, err
		}
	}
	if err := d.AwaitWithinAbortLimit(ctx); err != nil {
		return nil, err
	}
	if err := d.TakeOut(ctx, "abort"); err != nil {
		return nil, err
	}
	return certifyAbortedColor(ctx, op, d, color)
}

// certifyAbortedColor certifies an aborted colour, and checks that the other one runs the old code.
func certifyAbortedColor(ctx context.Context, op *operation.Operation, d *drain.Drain, color sdk.Color) (*model.Certificate, error) {
	cert, err := d.Certify(ctx)
	if err != nil || op.Settings.AllowMixedVersions {
		return cert, err
	}
	return cert, checkVersionsAfterAbort(op, color.Other())
}

// checkVersionsAfterAbort names the processes of the remaining colour that have another version. It
// returns an error if they get requests, because their service has no other process of the colour.
func checkVersionsAfterAbort(op *operation.Operation, color sdk.Color) error {
	var unused, serving []fleet.Blocker
	op.Roster.WithLock(func(r *roster.Roster) {
		for _, b := range fleet.SortBlockers(r.WrongVersionBlockers(op.Doc.Channel, color)) {
			if r.HasExpectedVersion(op.Doc.Channel, b.Service, color) {
				unused = append(unused, b)
			} else {
				serving = append(serving, b)
			}
		}
	})
	if len(unused) > 0 {
		op.Warn("stop these processes; they get no calls, but still handle messages and run jobs: " + fleet.Summarize(unused))
	}
	if len(serving) > 0 {
		return fmt.Errorf("channel %s: colour %s was aborted, but requests do not reach the old code: %s; deploy the old version to these processes, or accept their version with --mixed-versions",
			op.Doc.Name, color.Other(), fleet.Summarize(serving))
	}
	return nil
}
