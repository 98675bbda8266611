package mq

import (
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// decisionBufferSize is the number of decisions that fit into the buffers on the stack. It is small
// because the client handles each message in its own goroutine: growing the stack for a larger
// buffer would cost more than the rest of this code.
const decisionBufferSize = 4

// Serving appends to into the decisions that apply while the process self handles a message, and
// returns the result. carried are the decisions of the message. A message may wait for hours before
// it is handled, so each decision is checked against the current rules:
//
//  1. A decision for the active channel of self becomes self's own colour.
//  2. A decision that is newer than these rules, or whose channel is unknown, is kept.
//  3. A decision for an idle channel is dropped.
//  4. A decision for a colour at stage out becomes the other colour, unless that one is out too.
//  5. Every other decision is kept, so that a request ends on the colour on which it began.
//
// A changed decision has the reason [sdk.Corrected], and From contains the carried colour. The
// owner of the message never changes, see [Owner]. Serving is a pure function. It does not allocate
// if into has enough capacity.
func Serving(rules *sdk.Rules, self sdk.Caller, carried, into []sdk.Decision) []sdk.Decision {
	mine := processActiveChannel(rules, self)
	for _, d := range carried {
		d.Reason, d.From = sdk.Carried, d.Color
		ch := rules.Channel(d.Channel)
		switch {
		case mine != nil && d.Channel == mine.Name:
			into = append(into, withCorrectedColor(d, self.Color, d.Revision))
		case ch == nil || d.Revision > ch.Revision:
			into = append(into, d)
		case !ch.IsActive():
		case isAtStageOut(ch, d.Color) && !isAtStageOut(ch, d.Color.Other()):
			into = append(into, withCorrectedColor(d, d.Color.Other(), ch.Revision))
		default:
			into = append(into, d)
		}
	}
	return into
}

// ServingText applies [Serving] to the encoded decisions of a message, for
// [tracing.Tracer.Receive], which adds the decisions of the other channels. It returns the text unchanged if no
// decision needs a correction or if the text cannot be parsed.
func ServingText(rules *sdk.Rules, self sdk.Caller, text string) string {
	if text == "" {
		return text
	}
	var carriedBuf, servingBuf [decisionBufferSize]sdk.Decision
	seed, hasSeed, carried, err := tracing.Parse(text, carriedBuf[:0])
	if err != nil {
		return text
	}
	serving := Serving(rules, self, carried, servingBuf[:0])
	if len(serving) == len(carried) && !hasCorrectedDecision(serving) {
		return text
	}
	return encodeDecisions(tracing.LaneOf(text), seed, hasSeed, serving)
}

// encodeDecisions encodes the decisions. Without a seed, the text begins with the first decision.
func encodeDecisions(lane string, seed sdk.Seed, hasSeed bool, ds []sdk.Decision) string {
	var buf [128]byte
	if hasSeed {
		return string(tracing.Append(buf[:0], lane, seed, ds))
	}
	if len(ds) == 0 {
		return ""
	}
	const seedOfNone = "#0~"
	return string(tracing.Append(buf[:0], "", 0, ds)[len(seedOfNone):])
}

// processActiveChannel returns the active channel to which self belongs as a coloured process, or nil.
func processActiveChannel(rules *sdk.Rules, self sdk.Caller) *sdk.Channel {
	if self.Color == sdk.Neutral {
		return nil
	}
	return rules.ActiveChannel(self.Service)
}

func isAtStageOut(ch *sdk.Channel, c sdk.Color) bool { return ch.StageOf(c) < sdk.Registered }

// withCorrectedColor returns d with the colour c. If the colour changes, the reason and the revision change
// too.
func withCorrectedColor(d sdk.Decision, c sdk.Color, revision int64) sdk.Decision {
	if d.Color != c {
		d.Color, d.Reason, d.Revision = c, sdk.Corrected, revision
	}
	return d
}

func hasCorrectedDecision(ds []sdk.Decision) bool {
	for i := range ds {
		if ds[i].Reason == sdk.Corrected {
			return true
		}
	}
	return false
}
