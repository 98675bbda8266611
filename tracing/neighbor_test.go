package tracing_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// newNeighborTracer returns the tracer of a green process. The channel "shop" has order, and its neighbour stock has
// another channel.
func newNeighborTracer(t *testing.T, service string, edit func(shop, stock *sdk.Channel)) *tracing.Tracer {
	shop, stock := activeChannel("shop", 50, "order"), activeChannel("stock", 50, "stock")
	shop.Reporting = &sdk.Reporting{WitnessBytes: outcome.MaxHistoryBytes, Unrelated: []string{"search", "stock"}, Witnesses: map[string]int{"stock": outcome.Ranks}}
	if edit != nil {
		edit(shop, stock)
	}
	tracer := newTracer(t, service, sdk.Green, shop, stock)
	sdktest.NeighborOutcomes(t, tracer.Client(), "shop")
	return tracer
}

func failWork(t *testing.T, tracer *tracing.Tracer, op tracing.Operation, text string) {
	if op.Kind == sdk.KindMQ {
		op.SentDecisions, text = text, mq.ServingText(tracer.Client().Rules(), tracer.Client().Identity().Caller(), text)
	}
	_, trail := tracer.ReceiveDirect(t.Context(), text)
	tracer.Handle(trail, op, func() tracing.Result { return tracing.Result{Failed: true} })
}

func TestNeighborCountsByTheColourOfTheSender(t *testing.T) {
	call := tracing.Operation{Name: "Reserve"}
	shared := tracing.Operation{Kind: sdk.KindMQ, Name: outcome.MessageOperation("g", "orders", true)}
	colored := tracing.Operation{Kind: sdk.KindMQ, Name: outcome.MessageOperation("g", "orders", false)}
	withGrayRules := func(trial sdk.Color) func(shop, stock *sdk.Channel) {
		return func(shop, stock *sdk.Channel) {
			for _, ch := range []*sdk.Channel{shop, stock} {
				ch.Requires, ch.Release.Trial = []string{"entry-rules"}, trial
				ch.Entry = []sdk.EntryRule{{Name: "friends", Color: trial, When: []condition.Condition{{Attribute: "user", In: []string{"bob"}}}}}
			}
		}
	}
	const blue = "#7~shop:b:17"
	for name, tt := range map[string]struct {
		service    string
		op         tracing.Operation
		text, want string
		edit       func(shop, stock *sdk.Channel)
	}{
		"a call":                              {service: "stock", op: call, text: blue, want: "call Reserve blue 1/1"},
		"a message":                           {service: "stock", op: colored, text: blue + "~stock:g:17", want: "message g orders blue 1/1"},
		"a shared group in the channel":       {service: "order", op: shared, text: blue, want: "message g (base) orders blue 1/1"},
		"a coloured group in the channel":     {service: "order", op: colored, text: blue},
		"a call in the channel":               {service: "order", op: call, text: blue},
		"a service that is no neighbour":      {service: "search", op: call, text: blue},
		"a call without a name":               {service: "stock", text: blue},
		"a call without a colour":             {service: "stock", op: call, text: "#7"},
		"a message without a colour":          {service: "stock", op: shared},
		"a message from before the release":   {service: "stock", op: shared, text: "#7~shop:b:16"},
		"a request in a lane":                 {service: "stock", op: call, text: "@ann" + blue},
		"old code while both have gray rules": {service: "stock", op: call, text: blue, edit: withGrayRules(sdk.Blue), want: "call Reserve blue 1/1"},
		"new code while both have gray rules": {service: "stock", op: call, text: blue, edit: withGrayRules(sdk.Green)},
		"a message from before a deployment": {service: "stock", op: shared, text: blue, edit: func(shop, _ *sdk.Channel) {
			shop.Share.Blue, shop.Stage.Blue = 0, sdk.Out
		}},
		"a call in a process that is no witness": {service: "stock", op: call, text: blue, edit: func(shop, _ *sdk.Channel) {
			shop.Reporting.BriefBytes, shop.Reporting.Witnesses["stock"] = 600, -1
		}},
	} {
		tracer := newNeighborTracer(t, tt.service, tt.edit)
		failWork(t, tracer, tt.op, tt.text)
		if got := sdktest.NeighborOutcomes(t, tracer.Client(), "shop"); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestNeighborAllocatesNoMoreThanAnotherService(t *testing.T) {
	const text = "#7~shop:b:17~stock:g:17"
	for _, op := range []tracing.Operation{{Name: "Reserve"}, {Kind: sdk.KindMQ, Name: "g orders", SentDecisions: text}} {
		allocs := map[string]float64{}
		for _, service := range []string{"stock", "search"} {
			tracer := newNeighborTracer(t, service, nil)
			allocs[service] = testing.AllocsPerRun(100, func() {
				_, trail := tracer.ReceiveDirect(t.Context(), text)
				tracer.Handle(trail, op, func() tracing.Result { return tracing.Result{} })
			})
			if isCounted := sdktest.NeighborOutcomes(t, tracer.Client(), "shop") != ""; isCounted != (service == "stock") {
				t.Errorf("%s %s: got counts: %t", service, op.Name, isCounted)
			}
		}
		if allocs["stock"] > allocs["search"] {
			t.Errorf("%s: got the allocations %v, want no more in stock", op.Name, allocs)
		}
	}
}
