package store

import (
	"context"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Finish ends a release. It publishes both colours as full with shares 1:1, then sets the channel
// to idle and gives the claims back.
//
// Both colours must be at least consuming. The processes of each service must report one version,
// unless [WithMixedVersions] is set. Finish does not wait for a service without any process in
// this release if the release has not shifted any traffic.
func (s *Store) Finish(ctx context.Context, channel string) (Doc, error) {
	op, err := beginOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	skipUnusedServices(ctx, op)
	if err := refuseIfOtherOperatorDrains(ctx, op, sdk.Colors[:]...); err != nil {
		return op.doc, err
	}
	if op.doc.IsActive() {
		if err := publishEqualShares(ctx, op); err != nil {
			return op.doc, err
		}
		next, err := transition.Deactivate(op.doc.Channel)
		if err == nil {
			next.Services = remainingServices(op)
		}
		if err := op.Publish(ctx, next, err, noteFinish.New()); err != nil {
			return op.doc, err
		}
	}
	// An idle channel has no roster in which a missing process could be declared dead. Its last rules were 1:1.
	if err := op.Await(ctx, waitConverged.New(), op.settings.Timeout, op.blockersOfPresent); err != nil {
		return op.doc, err
	}
	return op.doc, s.releaseClaims(ctx, op.doc.Channel)
}

func publishEqualShares(ctx context.Context, op *operation) error {
	next, err := transition.EqualizeShares(op.doc.Channel)
	if err != nil {
		return err
	}
	if err := op.awaitConverged(ctx); err != nil {
		return err
	}
	if err := op.Check(ctx, preflight.Finish, nil); err != nil {
		return err
	}
	if op.doc.Stage == next.Stage && op.doc.Share == next.Share {
		return nil
	}
	if err := op.Publish(ctx, next, nil, noteFinishBalance.New()); err != nil {
		return err
	}
	return op.awaitConverged(ctx)
}

// skipUnusedServices lets a release end although some services never had a process. This is allowed
// only while shares and stages are those of the start of the release. Then the versions of
// processes that start later do not matter.
func skipUnusedServices(ctx context.Context, op *operation) {
	if op.doc.IsActive() {
		start, err := transition.EqualizeShares(op.doc.Channel)
		if err != nil || start.Stage != op.doc.Stage || start.Share != op.doc.Share {
			return
		}
	}
	if blockers, _ := op.observeProcesses(ctx, nil); len(blockers) > 0 {
		return // the reports cannot be read
	}
	op.roster.WithLock(func(r *roster.Roster) {
		present, missing := r.PresentAndMissing()
		reports := make([]sdk.Report, 0, len(present)+len(missing))
		for _, m := range append(present, missing...) {
			reports = append(reports, m.Report)
		}
		_, op.unusedServices = fleet.CompareServices(op.doc.Channel, reports)
	})
	if len(op.unusedServices) > 0 {
		op.Warn(textUnreportedServices.New(strings.Join(op.unusedServices, ", ")))
	}
}

// remainingServices returns the services that the channel keeps after its release.
func remainingServices(op *operation) []string {
	return slices.DeleteFunc(slices.Clone(op.doc.Services), func(service string) bool {
		return slices.Contains(op.settings.AddedOrRemovedServices, service) && !op.doc.HasOn(service, sdk.Blue) && !op.doc.HasOn(service, sdk.Green)
	})
}

// Abandon sets the channel to idle from any state, and gives the claims back. It checks no process
// and waits for none. Both colours get traffic at once, so the caller must have replaced any code
// that must not serve.
func (s *Store) Abandon(ctx context.Context, channel string) (Doc, error) {
	op, err := loadOperation(ctx, s, channel)
	if err != nil {
		return Doc{}, err
	}
	if op.doc.IsActive() {
		open := op.doc.Clone()
		open.Stage, open.Share, open.Zero, open.Drains = sdk.Both(sdk.Full), sdk.Both(1), nil, sdk.PerColor[sdk.Drain]{}
		next, err := transition.Deactivate(open)
		if err := op.Publish(ctx, next, err, noteAbandon.New()); err != nil {
			return op.doc, err
		}
	}
	return op.doc, s.releaseClaims(ctx, op.doc.Channel)
}
