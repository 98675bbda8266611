package store

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// findDrain returns the drain of a colour, if it has one.
func findDrain(ch *sdk.Channel, color sdk.Color) (sdk.Drain, bool) {
	d := ch.Drains.Of(color)
	return d, !d.Since.IsZero() && (ch.Zero == nil || ch.Zero.Color != color) // an emergency stop has its own error
}

// refuseIfOtherOperatorDrains refuses a step that would bring a colour back while another operator drains it. It
// allows forced steps, steps of the same author and steps of a release runner.
func refuseIfOtherOperatorDrains(ctx context.Context, op *operation, colors ...sdk.Color) error {
	if !op.Doc.IsActive() || op.Settings.Force || op.Settings.Fence != 0 {
		return nil
	}
	if time.Since(op.Doc.Publish.At) >= max(op.Settings.Timeout, op.Settings.QuietTime, op.Settings.ConsumeGracePeriod) {
		return nil // by now, an active operation would have published again
	}
	for _, color := range colors {
		d, ok := findDrain(op.Doc.Channel, color)
		if !ok || d.By == op.Settings.Author {
			continue
		}
		cert, err := lastCertificate(ctx, op.Storage, op.Doc.Name, color)
		if err != nil {
			return err
		}
		if op.Doc.Stage.Of(color) == sdk.Out && cert != nil && (cert.Revision >= op.Doc.Revision || cert.At.After(d.Since)) {
			continue // the drain has ended
		}
		return transition.NewRuleError(transition.RuleStepOrder, op.Doc.Channel, textOtherOperatorDrains.NewError(d.By, message.Color(color), message.Stamp(d.Since), op.Doc.Revision, reader.Note(op.Doc.Publish.Note), message.Color(color)))
	}
	return nil
}
