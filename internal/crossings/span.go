package crossings

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// TraceID identifies a trace.
type TraceID [16]byte

// SpanID identifies a span in its trace. It is zero for the parent of a root span.
type SpanID [8]byte

// Span contains the data of a span that the check needs.
type Span struct {
	Trace         TraceID
	ID, Parent    SpanID
	Service, Name string
	Consumer      bool   // the span handles a received message
	Trail         string // decisions that the process used for its further calls, as text
	Channel       string // channel of Color and Source
	Color         sdk.Color
	Source        sdk.Reason // reason for Color
	Left          []Left
}

// maxNameBytes is the number of bytes of a name that are kept.
const maxNameBytes = 256

// truncated returns the span with texts of limited length, so that the number of spans limits the memory.
func (s Span) truncated() Span {
	s.Service, s.Name, s.Channel = truncateName(s.Service), truncateName(s.Name), truncateName(s.Channel)
	s.Source = sdk.Reason(truncateName(string(s.Source)))
	if len(s.Trail) > tracing.MaxText {
		s.Trail = "" // no process writes or accepts it
	}
	return s
}

func truncateName(name string) string {
	if len(name) <= maxNameBytes {
		return name
	}
	return strings.ToValidUTF8(name[:maxNameBytes], "") + "…"
}

// Left is a cross-colour call. The process reports it in the span of the request that makes the
// call.
type Left struct {
	Channel string
	Color   sdk.Color // colour of the called instance; neutral: any
	Reason  sdk.Reason
}

// Attribute sets the field for an attribute of the span. It ignores unknown attributes.
func (s *Span) Attribute(key, value string) {
	switch key {
	case string(tracing.AttrTrail):
		s.Trail = value
	case string(tracing.AttrChannel):
		s.Channel = value
	case string(tracing.AttrColor):
		s.Color = colorOf(value)
	case string(tracing.AttrSource):
		s.Source = sdk.Reason(value)
	}
}

// Attribute sets the field for an attribute of an event with the name [tracing.EventCrossing].
func (l *Left) Attribute(key, value string) {
	switch key {
	case string(tracing.AttrChannel):
		l.Channel = truncateName(value)
	case string(tracing.AttrColor):
		l.Color = colorOf(value)
	case string(tracing.AttrReason):
		l.Reason = sdk.Reason(truncateName(value))
	}
}

// colorOf returns Neutral for a text that is not a colour.
func colorOf(text string) sdk.Color {
	c, err := sdk.ParseColor(text)
	if err != nil {
		return sdk.Neutral
	}
	return c
}
