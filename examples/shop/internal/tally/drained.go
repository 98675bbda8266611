package tally

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Period is a period of time. If End is zero, the period has no end.
type Period struct{ Begin, End time.Time }

// Contains reports whether t is within the span.
func (s Period) Contains(t time.Time) bool {
	return !t.Before(s.Begin) && (s.End.IsZero() || t.Before(s.End))
}

// HasEndedBy reports whether the span had ended by t.
func (s Period) HasEndedBy(t time.Time) bool { return !s.End.IsZero() && !t.Before(s.End) }

// channelColor is one colour of one channel.
type channelColor struct {
	channel string
	color   sdk.Color
}

// drainedPeriods contains the periods in which each side had a certificate.
type drainedPeriods map[channelColor][]Period

func (d drainedPeriods) begin(s channelColor, t time.Time) { d[s] = append(d[s], Period{Begin: t}) }

func (d drainedPeriods) end(s channelColor, t time.Time) {
	if n := len(d[s]); n > 0 && d[s][n-1].End.IsZero() {
		d[s][n-1].End = t
	}
}

// wasDrained reports whether the side had a certificate at the given time.
func (d drainedPeriods) wasDrained(s channelColor, t time.Time) bool {
	for _, span := range d[s] {
		if span.Contains(t) {
			return true
		}
	}
	return false
}

// periodsOfChannel returns the periods in which the colours of a channel were drained.
func (d drainedPeriods) periodsOfChannel(channel string) (all []joblog.Span) {
	for s, spans := range d {
		for _, span := range spans {
			if s.channel == channel {
				all = append(all, joblog.Span{Color: s.color.String(), From: span.Begin, To: span.End})
			}
		}
	}
	return all
}

// drainedColors returns the drained colours at the given time, by channel.
func (d drainedPeriods) drainedColors(t time.Time) map[string]sdk.Live {
	out := map[string]sdk.Live{}
	for s := range d {
		if d.wasDrained(s, t) {
			out[s.channel] |= sdk.LiveOf(s.color)
		}
	}
	return out
}
