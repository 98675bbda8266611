package parts

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Names of the arms.
const (
	armSDKRead        = "**bluegreen**: read, and look up"
	armBaggageExtract = "baggage: extract, and look up"
	armSDKWrite       = "**bluegreen**: send on"
	armBaggageInject  = "baggage: inject"
)

// TestHeaderCostComparedWithBaggage compares the cost of sending the same text under the SDK's own key and in
// OpenTelemetry's baggage, which contains no other entries.
func TestHeaderCostComparedWithBaggage(t *testing.T) {
	rounds := 9
	if benchmarks.InFull() {
		rounds = 31
	}
	sizes, nanos := []int{1, 4, 16}, map[string]map[int]benchmarks.Interval{}
	for _, n := range sizes {
		entries := []string{"#4711"}
		for i := range n {
			entries = append(entries, fmt.Sprintf("channel-%02d:b:17", i))
		}
		text, last := strings.Join(entries, "~"), fmt.Sprintf("channel-%02d", n-1)
		s := benchmarks.BySide(rounds, time.Millisecond, newPropagationArms(t, text, last)...)
		for name := range s.Nanos {
			if nanos[name] == nil {
				nanos[name] = map[int]benchmarks.Interval{}
			}
			nanos[name][n] = benchmarks.MedianOf(s.Nanos[name])
		}
		if got := s.Ratio(armBaggageExtract, armSDKRead); benchmarks.InFull() && got.IsBelow(1) {
			t.Errorf("%d channels: extracting baggage takes %v times as long as reading our text, want it to be slower", n, got)
		}
		for _, name := range []string{armSDKRead, armSDKWrite} {
			if s.Allocs[name] >= 0.01 {
				t.Errorf("%d channels, %s: %.2f allocations, want none", n, name, s.Allocs[name])
			}
		}
	}
	benchmarks.Print(t, "text", benchmarks.Grid("CPU time, by decisions carried", sizes, nanos))
}

func newPropagationArms(t *testing.T, text, last string) []benchmarks.Arm {
	t.Helper()
	member, err := baggage.NewMemberRaw(tracing.Key, text)
	if err != nil {
		t.Fatal(err)
	}
	bag, err := baggage.New(member)
	if err != nil {
		t.Fatal(err)
	}
	otel, in, out := propagation.Baggage{}, propagation.MapCarrier{"baggage": bag.String()}, propagation.MapCarrier{}
	ctx, buf := baggage.ContextWithBaggage(t.Context(), bag), make([]sdk.Decision, 0, tracing.MaxChannels)
	find := func(text string) {
		_, _, ds, err := tracing.Parse(text, buf)
		if _, found := sdk.Find(ds, last); err != nil || !found {
			t.Errorf("%q does not have %s: %v", text, last, err)
		}
	}
	trail := tracing.FromContext(newIncomingContext(t, text))
	return []benchmarks.Arm{
		newArm(armSDKRead, func() { find(text) }),
		newArm(armBaggageExtract, func() { find(baggage.FromContext(otel.Extract(context.Background(), in)).Member(tracing.Key).Value()) }),
		newArm(armSDKWrite, func() { out[tracing.Key] = trail.Text() }),
		newArm(armBaggageInject, func() { otel.Inject(ctx, out) }),
	}
}

// newIncomingContext returns the context of a request that was received with the text.
func newIncomingContext(t *testing.T, text string) context.Context {
	t.Helper()
	ctx, trail := tracing.New(newCallerState(t, 1).client).Receive(t.Context(), text, true)
	if !strings.Contains(trail.Text(), "channel-00:b:17") {
		t.Fatalf("%q was not accepted: %q", text, trail.Text())
	}
	return ctx
}

func newArm(name string, do func()) benchmarks.Arm {
	return benchmarks.Arm{Name: name, Do: func(n int) {
		for range n {
			do()
		}
	}}
}
