package precondition

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/difference"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// exportTimeout limits [AwaitInterfaces].
const exportTimeout = 10 * time.Second

// AwaitInterfaces waits a moment for interfaces that a colour lacks although they are still called. A new process
// reports before it has exported them, and they would count as removed. It reports whether it has waited.
func AwaitInterfaces(ctx context.Context, op *operation.Operation, color sdk.Color) (hasWaited bool) {
	if op.Doc.Release.Stable == color || op.Settings.Force {
		return false
	}
	isMissing := func(d difference.Difference) bool { return d.Kind == "interface" && d.Refusal != "" }
	for began := time.Now(); slices.ContainsFunc(op.Settings.Differences(op.CompareColors(op.Doc.Channel), color), isMissing); hasWaited = true {
		if time.Since(began) >= exportTimeout || !pause.For(ctx, op.Settings.PollInterval) {
			break
		}
		op.ObserveProcesses(ctx, nil)
	}
	return hasWaited
}

// AnnounceDifferences emits how a colour that comes in differs from the other one. If it has the new
// code for certain, it also refuses unsafe differences.
func AnnounceDifferences(op *operation.Operation, color sdk.Color) error {
	if op.Doc.Release.Stable == color {
		return nil
	}
	list := op.Settings.Differences(op.CompareColors(op.Doc.Channel), color)
	if op.Doc.Release.Stable == color.Other() {
		if err := refuseUnsafeDifferences(op, color, list); err != nil {
			return err
		}
	}
	if len(list) > 0 {
		op.Settings.Emit(model.Compared{Channel: op.Doc.Name, Color: color, Differences: list})
	}
	return nil
}

// CheckDifferences returns an error if the next document gives a colour more traffic that it cannot
// get safely. The colour with the old code can always get traffic.
func CheckDifferences(ctx context.Context, op *operation.Operation, next *sdk.Channel) error {
	for _, c := range sdk.Colors {
		if gains(c, op.Doc.Share, next.Share) && op.Doc.Stage.Of(c) < sdk.Full && c != op.Doc.Release.Stable {
			op.ObserveProcesses(ctx, nil)
			return refuseUnsafeDifferences(op, c, op.CompareColors(op.Doc.Channel).List(c))
		}
	}
	return nil
}

func refuseUnsafeDifferences(op *operation.Operation, color sdk.Color, list []difference.Difference) error {
	unsafe := slices.DeleteFunc(slices.Clone(list), func(d difference.Difference) bool { return d.Refusal == "" })
	if len(unsafe) == 0 {
		return nil
	}
	return op.RefuseOrWarn(op.Settings.Force, model.RuleStepOrder, fmt.Sprintf("colour %s cannot get traffic: %s", color, difference.Join(unsafe, "; ")))
}
