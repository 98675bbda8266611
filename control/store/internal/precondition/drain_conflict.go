package precondition

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store/internal/drain"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// drainNotePrefixes lists how the note of each publish in a drain begins. Commands of different versions compare these texts, so they must not change.
var drainNotePrefixes = []string{"close %s", "abort %s", "probe: second zero round of %s", "probe: fresh counters of %s", "probe: %s is quiet"}

// isDraining reports whether the newest publish belongs to an operation that takes the colour
// out.
func isDraining(ch *sdk.Channel, color sdk.Color) bool {
	for _, note := range drainNotePrefixes {
		if strings.HasPrefix(ch.Publish.Note, fmt.Sprintf(note, color)) {
			return true
		}
	}
	return false
}

// RefuseIfOtherOperatorDrains refuses a step that would bring a colour back while another operator drains it. It
// allows forced steps, steps of the same author and steps of a release runner.
func RefuseIfOtherOperatorDrains(ctx context.Context, op *operation.Operation, colors ...sdk.Color) error {
	by, at := op.Doc.Publish.By, op.Doc.Publish.At
	if !op.Doc.IsActive() || op.Settings.Force || op.Settings.Fence != 0 || by == op.Settings.Author {
		return nil
	}
	if time.Since(at) >= max(op.Settings.Timeout, op.Settings.QuietTime, op.Settings.ConsumeGracePeriod) {
		return nil // by now, an active operation would have published again
	}
	for _, color := range colors {
		if !isDraining(op.Doc.Channel, color) {
			continue
		}
		cert, err := drain.LastCertificate(ctx, op.Storage, op.Doc.Name, color)
		if err != nil {
			return err
		}
		if op.Doc.Stage.Of(color) == sdk.Out && cert != nil && cert.Revision >= op.Doc.Revision {
			continue // the drain has ended
		}
		return model.NewRuleError(model.RuleStepOrder, op.Doc.Channel, "operator %s has been draining %s since %s (revision %d, %s); wait until the drain ends, or use --force to send traffic to %s again",
			by, color, at.Format("15:04:05 MST"), op.Doc.Revision, op.Doc.Publish.Note, color)
	}
	return nil
}
