package baseline

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

var (
	textLeft       = message.Declare("harm.left", "%d of %d clients left before the answer")
	textLeftBefore = message.Declare("harm.left-before", "%s, %d of %d before the release")
)

// DescribeLeft says how many clients have left, if their part is larger than in a usual level. Otherwise it is zero.
// usual may be the zero Level.
func (l Level) DescribeLeft(usual Level) message.Message {
	switch {
	case l.Left == 0:
		return message.Message{}
	case !usual.HasDelivery:
		return textLeft.New(l.Left, l.Ended)
	case l.Left*usual.Ended > usual.Left*l.Ended:
		return textLeftBefore.New(textLeft.New(l.Left, l.Ended), usual.Left, usual.Ended)
	}
	return message.Message{}
}

// LosesMoreClientsThan is like [Level.FailsMoreThan] for clients that leave. It is false if the usual level has not
// counted them.
func (l Level) LosesMoreClientsThan(usual Level) bool {
	return usual.HasDelivery && Level{Ended: l.Ended, Failed: l.Left}.FailsMoreThan(Level{Ended: usual.Ended, Failed: usual.Left})
}

// intendsLeaving reports whether the plan declares that callers leave a service, or one that it calls. settings may be nil.
func (c Counts) intendsLeaving(settings *plan.Health, service string) bool {
	return settings != nil && slices.ContainsFunc(settings.Expect, func(name string) bool {
		declared, difference, _ := strings.Cut(name, " ")
		isLeaving := difference == outcome.Leaving || difference == outcome.Cancellation
		return isLeaving && (declared == service || c.calls.Callees(service)[declared])
	})
}
