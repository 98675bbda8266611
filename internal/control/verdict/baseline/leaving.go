package baseline

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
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

// ExcuseCancellations returns the counts without the cancelled calls to unchanged services that call no changed one.
// Such a service may answer a cancellation with an error, so its own failures do not count in a slot whose
// cancellations account for them. Its callers still count the failures for which they have waited. Nothing is excused
// while more clients leave than usual.
func (c Counts) ExcuseCancellations(unchanged []string, usual Sample, settings *plan.Health) Counts {
	if c.losesClients(usual.Of(wholeRequests), settings) {
		return c
	}
	all := maps.Clone(c.series)
	for _, service := range unchanged {
		calls, own := Subject{service, attempts}, Subject{service, requests}
		s := c.series[calls]
		if !s.has(outcome.Canceled) || !c.calls.StaysWithin(service, unchanged) {
			continue
		}
		all[calls] = s.without(outcome.Canceled)
		if served := c.series[own]; served != nil {
			all[own] = served.excusedBy(s)
		}
	}
	c.series = all
	return c
}

// losesClients reports whether more clients leave a colour than a usual level of whole requests tolerates.
func (c Counts) losesClients(usual Level, settings *plan.Health) bool {
	s, usualLeft := c.series[wholeRequests], Level{Ended: usual.Ended, Failed: usual.Left}
	return s != nil && slices.ContainsFunc(sdk.Colors[:], func(color sdk.Color) bool {
		return evidenceOfExcess(sumOf(s.of(outcome.Left, color)).Ended, sumOf(s.bySlot(color, answerScope)).Ended, usualLeft, settings) > 0
	})
}
