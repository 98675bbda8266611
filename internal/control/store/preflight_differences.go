package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// exportTimeout limits [awaitInterfaces].
const exportTimeout = 10 * time.Second

// awaitInterfaces waits a moment for interfaces that a colour lacks although they are still called. A new process
// reports before it has exported them, and they would count as removed. It reports whether it has waited.
func awaitInterfaces(ctx context.Context, op *operation, color sdk.Color) (hasWaited bool) {
	if op.doc.Release.Stable == color || op.settings.Force {
		return false
	}
	isMissing := func(d difference.Difference) bool { return d.Kind == "interface" && !d.Refusal.IsZero() }
	for began := time.Now(); slices.ContainsFunc(op.settings.Differences(op.compareColors(op.doc.Channel), color), isMissing); hasWaited = true {
		if time.Since(began) >= exportTimeout || !pause.For(ctx, op.settings.PollInterval) {
			break
		}
		op.observeProcesses(ctx, nil)
	}
	return hasWaited
}

// checkOpening runs the checks for a colour that comes in, and emits how it differs from the other one. The checks
// get the differences only if the colour has the new code for certain.
func checkOpening(ctx context.Context, op *operation, color sdk.Color, isWayBack bool) error {
	var list []difference.Difference
	if op.doc.Release.Stable != color {
		list = op.settings.Differences(op.compareColors(op.doc.Channel), color)
	}
	err := op.Check(ctx, preflight.Open, func(s *preflight.Snapshot, c *preflight.Channel) {
		s.IsWayBack, c.NewColor = s.IsWayBack || isWayBack, color
		if op.doc.Release.Stable == color.Other() {
			c.Differences = list
		}
	})
	if err == nil && len(list) > 0 {
		op.settings.emit(Compared{Channel: op.doc.Name, Color: color, Differences: list})
	}
	return err
}

// checkDifferences returns an error if the next document gives a colour more traffic that it cannot
// get safely. The colour with the old code can always get traffic.
func checkDifferences(ctx context.Context, op *operation, next *sdk.Channel) error {
	for _, color := range sdk.Colors {
		if gains(color, op.doc.Share, next.Share) && op.doc.Stage.Of(color) < sdk.Full && color != op.doc.Release.Stable {
			op.observeProcesses(ctx, nil)
			list := op.compareColors(op.doc.Channel).List(color)
			return op.Check(ctx, preflight.Share, func(_ *preflight.Snapshot, c *preflight.Channel) { c.NewColor, c.Differences = color, list })
		}
	}
	return nil
}
