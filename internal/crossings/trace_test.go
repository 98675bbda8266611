package crossings

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newSpan returns a span of a service that used the trail for its further calls.
func newSpan(id, parent byte, service, trail string, source sdk.Reason) Span {
	s := Span{Trace: TraceID{1}, ID: SpanID{id}, Parent: SpanID{parent}, Service: service, Name: "get", Trail: trail}
	if source != "" {
		s.Channel, s.Source = "checkout", source
	}
	return s
}

func withReportedCrossing(s Span, c sdk.Color, why sdk.Reason) Span {
	s.Left = append(s.Left, Left{"checkout", c, why})
	return s
}

func asConsumerSpan(s Span) Span {
	s.Consumer = true
	return s
}

func check(spans []Span, opts ...Option) (found []Crossing, s Summary) {
	c := New(append(opts, WithFound(func(x Crossing) { found = append(found, x) }))...)
	for _, s := range spans {
		c.Add(s, time.Time{})
	}
	c.End()
	return found, c.Summary()
}

const (
	blue  = "#7~checkout:b:3"
	green = "#7~checkout:g:3"
)

func TestCrossings(t *testing.T) {
	gateway := newSpan(1, 0, "gateway", blue, sdk.ByShare)
	for _, tt := range []struct {
		name  string
		spans []Span
		want  string
	}{
		{"one colour", []Span{gateway, newSpan(2, 1, "order", blue, sdk.Carried), newSpan(3, 2, "payment", blue, sdk.Carried)}, "[]"},
		{"no colours", []Span{newSpan(1, 0, "a", "", ""), newSpan(2, 1, "b", "", "")}, "[]"},
		{
			"no instance", []Span{withReportedCrossing(gateway, sdk.Green, sdk.Corrected), newSpan(2, 1, "order", green, sdk.Arrived), newSpan(3, 2, "payment", green, sdk.Carried)},
			"[checkout: blue → green, corrected: gateway/blue get → order/green get]",
		},
		{
			"another call was corrected", []Span{withReportedCrossing(gateway, sdk.Blue, sdk.Corrected), newSpan(2, 1, "order", green, sdk.Arrived)},
			"[checkout: blue → green, unexplained: gateway/blue get → order/green get]",
		},
		{"nobody says why", []Span{gateway, newSpan(2, 1, "order", green, sdk.Arrived)}, "[checkout: blue → green, unexplained: gateway/blue get → order/green get]"},
		{
			"a service without the SDK between", []Span{gateway, newSpan(2, 1, "java", "", ""), newSpan(3, 2, "order", green, sdk.Arrived)},
			"[checkout: blue → green, plain: gateway/blue get → java get → order/green get]",
		},
		{"decisions lost on the way", []Span{gateway, newSpan(2, 1, "order", green, sdk.OwnColor)}, "[checkout: blue → green, plain: gateway/blue get → order/green get]"},
		{
			"a span of its own between", []Span{gateway, newSpan(2, 1, "gateway", "", ""), newSpan(3, 2, "order", green, sdk.Arrived)},
			"[checkout: blue → green, unexplained: gateway/blue get → gateway get → order/green get]",
		},
		{"a message", []Span{gateway, asConsumerSpan(newSpan(2, 1, "stock", green, sdk.Carried))}, "[checkout: blue → green, message: gateway/blue get → stock/green get]"},
		{"a span is missing", []Span{gateway, newSpan(3, 2, "order", green, sdk.Arrived)}, "[checkout: blue → green, gap: order/green get]"},
		{
			"the root does not know the channel", []Span{newSpan(1, 0, "gateway", "#7", ""), newSpan(2, 1, "order", blue, sdk.Late), newSpan(3, 1, "order", green, sdk.Late)},
			"[checkout: blue → green, late: gateway get → order/green get]",
		},
		{"two channels", []Span{newSpan(1, 0, "gateway", "#7~checkout:b:3~stock:g:1", ""), newSpan(2, 1, "order", "#7~checkout:b:3~stock:b:1", "")}, "[stock: green → blue, unexplained: gateway/green get → order/blue get]"},
		{"a text that cannot be read", []Span{gateway, newSpan(2, 1, "order", "#~~", sdk.Carried)}, "[]"},
		{"its own parent", []Span{newSpan(1, 1, "order", blue, ""), newSpan(2, 2, "order", green, "")}, "[]"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for range 5 {
				found, _ := check(tt.spans)
				if got := fmt.Sprint(lines(found)); got != tt.want {
					t.Errorf("got  %s\nwant %s", got, tt.want)
				}
				rand.Shuffle(len(tt.spans), func(i, k int) { tt.spans[i], tt.spans[k] = tt.spans[k], tt.spans[i] })
			}
		})
	}
}

func lines(found []Crossing) []string {
	all := make([]string, len(found))
	for i := range found {
		all[i] = found[i].String()
	}
	return all
}

// request returns the spans of a request as the SDK creates them: random calls, some of them
// corrected or through services without the SDK.
func request(t *rapid.T) (spans []Span, corrected int) {
	for id := byte(1); id <= byte(rapid.IntRange(1, 30).Draw(t, "spans")); id++ {
		if id == 1 {
			spans = append(spans, newSpan(1, 0, "gateway", blue, sdk.ByShare))
			continue
		}
		parent := &spans[rapid.IntRange(0, len(spans)-1).Draw(t, "parent")]
		s := newSpan(id, parent.ID[0], fmt.Sprint("service", id), parent.Trail, sdk.Carried)
		switch rapid.IntRange(0, 5).Draw(t, "kind") {
		case 0: // a service without the SDK; its calls have no decisions either
			s.Trail, s.Channel = "", ""
		case 1:
			if parent.Trail == "" {
				s.Trail, s.Source = green, sdk.OwnColor
				break
			}
			c := sdk.Blue
			if s.Trail = blue; parent.Trail == blue {
				s.Trail, c = green, sdk.Green
			}
			s.Source = sdk.Arrived
			parent.Left = append(parent.Left, Left{"checkout", c, sdk.Corrected})
			corrected++
		}
		spans = append(spans, s)
	}
	return spans, corrected
}

// Any order of spans, and missing spans, cause no crossing without a reason. If all spans are
// present, each corrected call is found.
func TestReorderedOrMissingSpansCauseNoFalseCrossings(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		spans, corrected := request(t)
		found, s := check(spans)
		n := 0
		for _, c := range s.Counts {
			if c.Reason == sdk.Corrected {
				n += c.Count
			}
		}
		if n != corrected {
			t.Fatalf("%d corrected crossings in %v, want %d", n, lines(found), corrected)
		}
		mixed := rapid.Permutation(spans).Draw(t, "order")
		if again, _ := check(mixed); !slices.Equal(lines(again), lines(found)) {
			t.Fatalf("in another order %v, want %v", lines(again), lines(found))
		}
		some, _ := check(mixed[:rapid.IntRange(0, len(mixed)).Draw(t, "left")])
		for i := range some {
			if !some[i].Allowed {
				t.Fatalf("with spans missing: %s", &some[i])
			}
		}
	})
}

func TestWindowLimitsBufferedSpans(t *testing.T) {
	c := New(WithWindow(10))
	for i := range 100 {
		s := newSpan(1, 0, "gateway", blue, sdk.ByShare)
		s.Trace = TraceID{2, byte(i)}
		c.Add(s, time.Unix(int64(i), 0))
		if c.spanCount > 10 {
			t.Fatalf("%d spans are kept, want 10 at most", c.spanCount)
		}
	}
	if s := c.Summary(); s.Spans != 100 || s.Traces != 90 || s.Split != 0 {
		t.Errorf("got %+v, want 90 of 100 traces judged", s)
	}
	if c.Settle(time.Unix(95, 0)); c.Summary().Traces != 95 {
		t.Errorf("%d traces judged, want those that are older than the 95th", c.Summary().Traces)
	}
	if c.End(); c.Summary().Traces != 100 || c.spanCount != 0 {
		t.Errorf("got %+v, %d kept, want all judged", c.Summary(), c.spanCount)
	}
	late := newSpan(2, 1, "order", green, sdk.Carried)
	late.Trace = TraceID{2, 99}
	if c.Add(late, time.Time{}); c.Summary().Split != 1 {
		t.Errorf("got %+v, want one trace that went on after it was judged", c.Summary())
	}
}

// A single endless trace, a chain without an end, also stays within the limits.
func TestEndlessTrace(t *testing.T) {
	const part = 10_000
	c := New(WithWindow(2*part - 1))
	for i := range 3 * part {
		s := newSpan(0, 0, "order", "#7~stock:b:1", "")
		s.ID, s.Parent = SpanID{1, byte(i >> 16), byte(i >> 8), byte(i)}, SpanID{1, byte((i + 1) >> 16), byte((i + 1) >> 8), byte(i + 1)}
		if i%2 == 0 {
			s.Trail = ""
		}
		c.Add(s, time.Time{})
	}
	if s := c.Summary(); s.Traces != 3 || s.Split != 2 || c.spanCount != 0 {
		t.Errorf("got %+v, %d kept, want 3 parts", s, c.spanCount)
	}
}

// The window alone limits the size of a trace: its last span is still compared with its root.
func TestLongTrace(t *testing.T) {
	spans := []Span{newSpan(1, 0, "gateway", blue, sdk.ByShare)}
	for i := range 10_100 {
		s := newSpan(2, 1, "order", blue, sdk.Carried)
		s.ID = SpanID{2, 0, byte(i >> 8), byte(i)}
		spans = append(spans, s)
	}
	found, s := check(append(spans, newSpan(3, 1, "stock", green, sdk.Arrived)))
	if s.Traces != 1 || s.Split != 0 || len(found) != 1 || found[0].Reason != Unexplained {
		t.Errorf("got %+v and %v, want one trace with an unexplained crossing", s, found)
	}
}

func TestAllowedReasons(t *testing.T) {
	spans := []Span{withReportedCrossing(newSpan(1, 0, "gateway", blue, ""), sdk.Green, sdk.Corrected), newSpan(2, 1, "order", green, sdk.Arrived)}
	if found, _ := check(spans); !found[0].Allowed {
		t.Errorf("%s is not allowed", &found[0])
	}
	if found, s := check(spans, WithAllowed(Plain)); found[0].Allowed || s.Counts[0].Allowed {
		t.Errorf("%s is allowed, want plain only", &found[0])
	}
}
