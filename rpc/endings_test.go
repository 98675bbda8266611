package rpc_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/endings"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// The interfaces of order, one for each protocol and serialization.
const (
	protobufIface = "s.order"
	hessianIface  = "n.order"
	dubboIface    = "d.order"
)

var allInterfaces = []string{protobufIface, hessianIface, dubboIface}

// interfaceByKind has dubbo-go's columns of the table of endings.
var interfaceByKind = map[endings.Kind]string{
	endings.Triple:             protobufIface,
	endings.TripleHessian:      hessianIface,
	endings.TripleServerStream: protobufIface + dubbotest.ServerStream,
	endings.TripleClientStream: protobufIface + dubbotest.ClientStream,
	endings.TripleBidiStream:   protobufIface + dubbotest.BidiStream,
	endings.Dubbo:              dubboIface,
	endings.DubboGeneric:       dubboIface + dubbotest.Generic,
}

var dubboKinds = slices.Collect(maps.Keys(interfaceByKind))

// endingRow is a call that ends in a given way.
type endingRow struct {
	iface  string
	ending endings.Ending
}

func rowOf(c endings.Case) endingRow {
	if c.Ending == endings.UnknownMethod {
		return endingRow{interfaceByKind[c.Kind] + dubbotest.Unknown, c.Ending}
	}
	return endingRow{interfaceByKind[c.Kind], c.Ending}
}

func resultOfCall(r dubbotest.Result) string {
	for reply := range r.Replies {
		if strings.HasPrefix(reply, "order/") {
			return endings.GetsReply
		}
		return endings.GetsNothing
	}
	return endings.GetsError
}

// startWithFilters starts a provider of all interfaces and its caller. Both have the filters of the application.
func (w *testRegistry) startWithFilters(edit func(provider, caller *dubbotest.Config)) (provider, caller *dubbotest.Node) {
	w.t.Helper()
	providerConfig := w.config("order", "blue")
	providerConfig.Provide = allInterfaces
	providerConfig.Overrides.HasFilters = true
	callerConfig := w.config("gateway", "", allInterfaces...)
	callerConfig.Overrides.HasFilters = true
	callerConfig.Cluster = "failfast"
	edit(&providerConfig, &callerConfig)
	provider = w.launch(providerConfig)
	dubbotest.AwaitListed(w.t, provider)
	caller = w.launch(callerConfig)
	for _, iface := range []string{protobufIface, hessianIface, dubboIface, dubboIface + dubbotest.Generic} {
		awaitReachable(w.t, caller, iface)
	}
	return provider, caller
}

// callWithEnding makes the call of a row. It lets a late handler answer after its caller has given up.
func callWithEnding(t *testing.T, provider, caller *dubbotest.Node, row endingRow) dubbotest.Result {
	t.Helper()
	got := caller.CallWith(row.iface, "", row.ending)
	if row.ending == endings.HandlerAnswersLate {
		for row.iface != dubboIface && provider.CountCallsAtGate() == 0 { // triple drops a call that arrives after its deadline
			got = caller.CallWith(row.iface, "", row.ending)
		}
		eventually.True(t, "the handler is at the gate", func() bool { return provider.CountCallsAtGate() > 0 })
		provider.OpenGate()
	}
	return got
}

func totalsOf(t *testing.T, n *dubbotest.Node) outcome.Totals {
	t.Helper()
	totals, err := outcome.ParseTotals(n.State().Channels[0].Totals)
	if err != nil {
		t.Fatal(err)
	}
	return totals
}

// A provider counts what its caller got, wherever the call has ended. The caller has no SDK.
func TestProviderCountsWhatItsCallerGot(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	provider, caller := w.startWithFilters(func(_, caller *dubbotest.Config) { caller.WithoutSDK = true })
	w.awaitConverged(1, provider)
	endings.Run(t, endings.Provider{
		Kinds:  dubboKinds,
		Counts: func() map[string]int64 { return sdktest.CountResults(totalsOf(t, provider)) },
		Call: func(c endings.Case) string {
			got := callWithEnding(t, provider, caller, rowOf(c))
			wantInFlight(t, provider, 0)
			return resultOfCall(got)
		},
	})
	totals := totalsOf(t, provider)
	if text := fmt.Sprint(totals); strings.Contains(text, dubbotest.ErrorText) || strings.Contains(text, "$invoke") {
		t.Errorf("the report has the text of an error, or a generic call without its method: %s", text)
	}
}

// The cause is the same as with dubbo-go 3.3.2, whose limiters return no error. So a release from that version sees no
// new kind of failure.
func TestRefusalOfALimiterHasItsOwnCause(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order"))
	provider, caller := w.startWithFilters(func(provider, _ *dubbotest.Config) {
		provider.Overrides.CallLimit = 20
	})
	w.awaitConverged(1, provider, caller)
	eventually.True(t, "the limiter refuses a call", func() bool { return len(caller.Call(hessianIface, "", 10, 1).Errors) > 0 })
	eventually.True(t, "the provider counts the refusal", func() bool { return sdktest.CountResults(totalsOf(t, provider))["outer failure: refused"] > 0 })
}

// A caller counts a stream by its end.
func TestCallerCountsFailedStreams(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order"))
	_, caller := w.startWithFilters(func(_, _ *dubbotest.Config) {})
	w.awaitConverged(1, caller)
	attempts := func() (sum outcome.Counts) {
		h, err := outcome.Parse(caller.State().Channels[0].Outcomes)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range h.Streams {
			for _, in := range s.Intervals {
				if s.Kind == outcome.Attempt {
					sum.Add(in.Counts)
				}
			}
		}
		return sum
	}
	before := attempts()
	for _, kind := range []string{dubbotest.ServerStream, dubbotest.ClientStream, dubbotest.BidiStream} {
		caller.CallWith(protobufIface+kind, "", endings.MiddlewareFails)
		caller.CallWith(protobufIface+kind, "", endings.HandlerAnswers)
	}
	wantInFlight(t, caller, 0)
	if after := attempts(); after.Failed-before.Failed != 3 || after.Ended-before.Ended != 6 {
		t.Errorf("got %d failed attempts of %d, want 3 of 6", after.Failed-before.Failed, after.Ended-before.Ended)
	}
}

// The calls of a filter belong to the request, also outside the channel. So do those of a handler whose filter has
// replaced the context. A drain waits for the filter.
func TestFiltersBelongToTheRequest(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "payment"))
	w.startBlueAndGreen("payment")
	provider, caller := w.startWithFilters(func(provider, caller *dubbotest.Config) {
		provider.Color = ""
		provider.Consume = []string{"x.payment"}
		caller.WithoutSDK = true
	})
	w.awaitConverged(1, provider)
	const plan = "x.payment;x.payment;x.payment"
	for range 10 {
		for _, ending := range []endings.Ending{dubbotest.FilterCalls, endings.MiddlewareDropsContext} {
			got := fmt.Sprint(caller.CallWith(hessianIface, plan, ending))
			if strings.Count(got, "payment/blue/") != 3 && strings.Count(got, "payment/green/") != 3 {
				t.Errorf("%s: got %s, want three answers of one colour", ending, got)
			}
		}
	}
	done := make(chan dubbotest.Result)
	go func() { done <- caller.CallWith(hessianIface, "@gate", dubbotest.FilterCalls) }()
	eventually.True(t, "the filter is at the gate", func() bool { return provider.CountCallsAtGate() == 1 })
	wantInFlight(t, provider, 1)
	provider.OpenGate()
	eventually.Received(t, "the call ends", done)
	wantInFlight(t, provider, 0)
}
