package store

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// drain is the state of one attempt to drain and certify a colour. Only one goroutine may use it.
type drain struct {
	op    *operation
	color sdk.Color

	firstCheck           *drainCheck                        // nil: no valid first drain check
	checksEndedAt        time.Time                          // when the second drain check ended; the zero value: it has not
	countsAtSecondCheck  map[string]certificate.StartCounts // the start counters at that time
	uncoveredWork        uncoveredWork                      // for the certificate
	abandoned, finishing []fleet.Blocker                    // for the certificate of a withdrawn colour
}

// newDrain returns the drain of a colour within an operation.
func newDrain(op *operation, color sdk.Color) *drain { return &drain{op: op, color: color} }

// Purposes of the waits for a fixed time.
var (
	msgInFlightMessages   = message.Declare("delay.in-flight-messages", "arrival of in-flight messages")
	msgBetweenDrainChecks = message.Declare("delay.between-zero-rounds", "delay between the two drain checks")
	msgQuietTime          = message.Declare("delay.stays-quiet", "quiet time in which no work may start on %s")
)

// drainAndTakeOut does all steps of a close before the certificate.
func (d *drain) drainAndTakeOut(ctx context.Context) error {
	op, color := d.op, d.color
	if op.doc.Share.Of(color) > 0 {
		if err := op.awaitConverged(ctx); err != nil {
			return err
		}
		next, err := transition.StopNewRequests(op.doc.Channel, color)
		if err := d.publish(ctx, next, err, noteCloseShare.New(message.Color(color))); err != nil {
			return err
		}
	} else if transition.HasGuests(op.doc.Channel, color) {
		next, err := transition.ValidateDocument(transition.RemoveGuestsOfColor(op.doc.Channel, color))
		if err := d.publish(ctx, next, err, noteClosePasses.New(message.Color(color))); err != nil {
			return err
		}
	} else if op.doc.Standby == color {
		if err := d.publish(ctx, transition.NextRevision(op.doc.Channel), nil, noteCloseBroadcasts.New(message.Color(color))); err != nil {
			return err
		}
	}
	if err := op.awaitConverged(ctx); err != nil {
		return err
	}
	if op.doc.Stage.Of(color) > sdk.Registered {
		if err := op.Delay(ctx, msgInFlightMessages.New(), op.settings.ConsumeGracePeriod); err != nil {
			return err
		}
		d.recordFirstDrainCheck()
		next, err := transition.MoveConsumersAndJobs(op.doc.Channel, color)
		if err := d.publish(ctx, next, err, noteCloseWork.New(message.Color(color))); err != nil {
			return err
		}
		if err := op.awaitConverged(ctx); err != nil {
			return err
		}
	}
	if err := d.awaitRunningJobs(ctx); err != nil {
		return err
	}
	if err := d.awaitTwoDrainChecks(ctx, op.settings.Timeout); err != nil {
		return err
	}
	return d.takeOut(ctx, noteCloseOut)
}

// takeOut disables the colour in the registry. note takes the colour.
func (d *drain) takeOut(ctx context.Context, note message.Format) error {
	next, err := transition.TakeOut(d.op.doc.Channel, d.color)
	return d.publish(ctx, next, err, note.New(message.Color(d.color)))
}

// publish publishes a step of the drain, and records the drain in the rules.
func (d *drain) publish(ctx context.Context, next *sdk.Channel, stepErr error, note message.Message) error {
	if stepErr != nil {
		return stepErr
	}
	next.Drains = transition.WithDrain(next, d.color, sdk.Drain{By: d.op.settings.Author, Since: time.Now()})
	return d.op.Publish(ctx, next, nil, note)
}
