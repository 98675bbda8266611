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
	if !op.doc.IsActive() || op.settings.Force || op.settings.Fence != 0 {
		return nil
	}
	if time.Since(op.doc.Publish.At) >= max(op.settings.Timeout, op.settings.QuietTime, op.settings.ConsumeGracePeriod) {
		return nil // by now, an active operation would have published again
	}
	for _, color := range colors {
		d, ok := findDrain(op.doc.Channel, color)
		if !ok || d.By == op.settings.Author {
			continue
		}
		cert, err := lastCertificate(ctx, op.store, op.doc.Name, color)
		if err != nil {
			return err
		}
		if op.doc.Stage.Of(color) == sdk.Out && cert != nil && (cert.Revision >= op.doc.Revision || cert.At.After(d.Since)) {
			continue // the drain has ended
		}
		return transition.NewRuleError(transition.RuleStepOrder, op.doc.Channel, textOtherOperatorDrains.NewError(d.By, message.Color(color), message.Stamp(d.Since), op.doc.Revision, reader.Note(op.doc.Publish.Note), message.Color(color)))
	}
	return nil
}
