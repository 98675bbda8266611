package precondition

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/processes"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// AwaitNoFaults blocks a step while a colour has a fault. share is the split that the step relies on.
// An operator may take traffic from a colour that is down, and all traffic from any colour. A release
// with a plan needs both colours, because it must be able to abort.
func AwaitNoFaults(ctx context.Context, op *operation.Operation, share sdk.PerColor[int]) error {
	if !op.Doc.IsActive() {
		return nil
	}
	findBlockers := func(r *roster.Roster) []fleet.Blocker {
		return slices.DeleteFunc(processes.FindFaults(op.Storage, r, op.Doc.Channel, sdk.Colors[:]...), func(b fleet.Blocker) bool {
			c, now := b.Color, op.Doc.Share
			shrinks := int64(share.Of(c))*int64(now.Of(c.Other())) < int64(now.Of(c))*int64(share.Of(c.Other()))
			return op.Settings.Fence == 0 && (share.Of(c) == 0 || b.Kind == fleet.KindDown && shrinks)
		})
	}
	var found []fleet.Blocker
	op.ObserveProcesses(ctx, nil)
	op.Roster.WithLock(func(r *roster.Roster) { found = findBlockers(r) })
	if len(found) == 0 {
		return nil
	}
	return op.Await(ctx, "running processes with the right version", op.Settings.Timeout, findBlockers)
}

// RefuseIfColorIsDown returns an error if the colour that would get all traffic has lost all processes of a
// service. Reports that cannot be read prove nothing, so they do not stop an abort. Just after an outage, it first
// gives the processes their time to reconnect.
func RefuseIfColorIsDown(ctx context.Context, op *operation.Operation, color sdk.Color) error {
	down := op.DownServices(ctx, color)
	for ; len(down) > 0 && !op.Settings.Force && op.IsOutage(); down = op.DownServices(ctx, color) {
		if !pause.For(ctx, time.Second) {
			return context.Cause(ctx)
		}
	}
	if len(down) == 0 {
		return nil
	}
	return op.RefuseOrWarn(op.Settings.Force, model.RuleS2, color.String()+" cannot take all traffic: "+fleet.Summarize(fleet.SortBlockers(down))+"; start its processes first, or use --force")
}
