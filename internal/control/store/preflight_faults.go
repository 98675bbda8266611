package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// awaitNoFaults blocks a step while a colour has a fault. share is the split that the step relies on.
// An operator may take traffic from a colour that is down, and all traffic from any colour. A release
// with a plan needs both colours, because it must be able to abort. A move that protects users waits only for
// services whose calls cannot use the other colour. The way back waits only for the colour that gains traffic.
func awaitNoFaults(ctx context.Context, op *operation, share sdk.PerColor[int]) error {
	if !op.doc.IsActive() {
		return nil
	}
	var findings preflight.Findings
	nameGainingColor := func(_ *preflight.Snapshot, c *preflight.Channel) {
		for _, color := range sdk.Colors {
			if gains(color, op.doc.Share, share) {
				c.NewColor = color
			}
		}
	}
	findBlockers := func(r *roster.Roster) []fleet.Blocker {
		findings = op.Findings(r, preflight.Share, nameGainingColor)
		faults := findings.Blockers()
		if op.settings.protectsUsers() {
			return blockersOfProtection(op, faults, share)
		}
		if op.settings.IsWayBack(op.doc.Channel) {
			return slices.DeleteFunc(faults, func(b fleet.Blocker) bool { return !gains(b.Color, op.doc.Share, share) })
		}
		return slices.DeleteFunc(faults, func(b fleet.Blocker) bool {
			isRelieved := fleet.IsAbsence(b.Kind) && gains(b.Color.Other(), op.doc.Share, share)
			return op.settings.Fence == 0 && (share.Of(b.Color) == 0 || isRelieved)
		})
	}
	var found []fleet.Blocker
	op.observeProcesses(ctx, nil)
	op.roster.WithLock(func(r *roster.Roster) { found = findBlockers(r) })
	if err := op.enforce(findings); err != nil || len(found) == 0 {
		return err
	}
	if op.settings.protectsUsers() && op.doc.WhenEmpty == sdk.Fail { // operators must learn of it at once
		return op.refuseOrWarn(op.settings.Force, transition.RuleS2, textCallsWouldFail.New(fleet.DescribeAll(found)))
	}
	return op.Await(ctx, waitRightVersion.New(), op.settings.Timeout, findBlockers)
}

// gains reports whether a colour has a larger part of the requests after a change of the share.
func gains(c sdk.Color, from, to sdk.PerColor[int]) bool {
	return int64(to.Of(c))*int64(from.Of(c.Other())) > int64(from.Of(c))*int64(to.Of(c.Other()))
}

// blockersOfProtection returns the faults for which users would fare worse with the share.
func blockersOfProtection(op *operation, faults []fleet.Blocker, share sdk.PerColor[int]) []fleet.Blocker {
	down := slices.DeleteFunc(faults, func(b fleet.Blocker) bool {
		return b.Kind != fleet.KindDown || !gains(b.Color, op.doc.Share, share)
	})
	if mayBypass(op, down) {
		return nil
	}
	return down
}

// mayBypass reports whether a colour may get traffic although some of its services are down. The other colour then
// answers their calls. A colour without any service has nothing to offer.
func mayBypass(op *operation, down []fleet.Blocker) bool {
	if !op.settings.protectsUsers() || op.doc.WhenEmpty == sdk.Fail {
		return false
	}
	isNeeded := func(b fleet.Blocker) bool { return !op.settings.Course.MayCross(b.Service) }
	return len(down) < len(op.doc.Services) && !slices.ContainsFunc(down, isNeeded)
}

// findDownServices returns the services that have lost all processes of a colour. Reports that cannot be read prove
// nothing, so they do not stop an abort. Just after an outage, it first gives the processes their time to reconnect.
func findDownServices(ctx context.Context, op *operation, color sdk.Color) ([]fleet.Blocker, error) {
	down := op.DownServices(ctx, color)
	for ; len(down) > 0 && !op.settings.Force && op.isOutage(); down = op.DownServices(ctx, color) {
		if !pause.For(ctx, time.Second) {
			return nil, context.Cause(ctx)
		}
	}
	return fleet.SortBlockers(down), nil
}

// refuseDownServices returns an error if services are down on the colour that would get all traffic.
func refuseDownServices(op *operation, down []fleet.Blocker) error {
	if len(down) == 0 {
		return nil
	}
	return op.refuseOrWarn(op.settings.Force, transition.RuleS2, textCannotTakeAll.New(message.Color(down[0].Color), fleet.DescribeAll(down)))
}
