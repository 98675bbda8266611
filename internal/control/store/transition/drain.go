package transition

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithDrain returns the drains of a document after an operator has begun or continued to take the colour
// out. A deadline is published once: it stays until the drain ends.
func WithDrain(ch *sdk.Channel, color sdk.Color, d sdk.Drain) sdk.PerColor[sdk.Drain] {
	was := ch.Drains.Of(color)
	continues := !was.Since.IsZero() && was.By == d.By && d.Deadline.IsZero()
	if continues || !was.Deadline.IsZero() {
		return ch.Drains
	}
	d.Since, d.Deadline = d.Since.UTC().Truncate(time.Millisecond), d.Deadline.UTC().Truncate(time.Millisecond)
	return ch.Drains.With(color, d)
}

// RemainingDrains returns the drains of next, without those of colours that next opens or gives work.
func RemainingDrains(prev, next *sdk.Channel) (drains sdk.PerColor[sdk.Drain]) {
	for _, c := range sdk.Colors {
		if next.Closing(c) && next.Stage.Of(c) <= prev.Stage.Of(c) && !HasGuests(next, c) {
			drains = drains.With(c, next.Drains.Of(c))
		}
	}
	return drains
}
