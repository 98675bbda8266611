package rpc_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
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

// callerResult is what a caller gets.
type callerResult string

const (
	getsReply   callerResult = "a reply"
	getsNothing callerResult = "an empty reply"
	getsError   callerResult = "an error"
)

func resultOfCall(r dubbotest.Result) callerResult {
	for reply := range r.Replies {
		if strings.HasPrefix(reply, "order/") {
			return getsReply
		}
		return getsNothing
	}
	return getsError
}

// notCounted is the count of a call that dubbo-go hides from all filters.
const notCounted = ""

// endingRow says what a caller gets for an ending, and what the provider counts.
type endingRow struct {
	iface   string
	ending  dubbotest.Ending
	caller  callerResult
	counted string
}

func endingRows() (rows []endingRow) {
	streams := []string{protobufIface + dubbotest.ServerStream, protobufIface + dubbotest.ClientStream, protobufIface + dubbotest.BidiStream}
	ofTriple := append([]string{protobufIface, hessianIface}, streams...)
	all := append([]string{dubboIface, dubboIface + dubbotest.Generic}, ofTriple...)
	add := func(ifaces []string, ending dubbotest.Ending, caller callerResult, counted string) {
		for _, iface := range ifaces {
			rows = append(rows, endingRow{iface, ending, caller, counted})
		}
	}
	// Before the handler.
	add(all, dubbotest.FilterFails, getsError, "outer failure: internal")
	add([]string{dubboIface}, dubbotest.FilterRefuses, getsNothing, "outer failure: refused")
	add(append([]string{protobufIface}, streams...), dubbotest.FilterRefuses, getsError, "outer failure: refused")
	add(ofTriple, dubbotest.FilterPanics, getsError, "failure: panic")
	add(append([]string{dubboIface}, ofTriple...), dubbotest.FilterDropsContext, getsReply, "answer: OK")
	add([]string{dubboIface + dubbotest.Generic}, dubbotest.FilterDropsContext, getsReply, "outer answer: OK") // dubbo-go replaces its invocation too
	add([]string{hessianIface + dubbotest.Unknown}, dubbotest.HandlerAnswers, getsError, notCounted)
	add([]string{dubboIface + dubbotest.Unknown}, dubbotest.HandlerAnswers, getsError, "failure: error")
	// In the handler.
	add(all, dubbotest.HandlerFails, getsError, "failure: error")
	add(all, dubbotest.HandlerReturnsCode, getsError, "failure: not_found")
	add(all, dubbotest.HandlerThrows, getsError, "failure: java.lang.IllegalStateException")
	add(all, dubbotest.HandlerPanics, getsError, "failure: panic")
	add(all, dubbotest.HandlerDereferencesNil, getsError, "failure: panic")
	// After the handler.
	add([]string{protobufIface, hessianIface, dubboIface, streams[0]}, dubbotest.FilterFailsAfter, getsError, "outer failure: internal")
	add(all, dubbotest.FilterRecovers, getsError, "failure: panic")
	add([]string{protobufIface}, dubbotest.HandlerAnswersBadly, getsError, "answer: OK") // triple encodes it after the last filter
	add(all, dubbotest.HandlerAnswers, getsReply, "answer: OK")
	// These must be last: the dubbo protocol keeps the short timeout as the write deadline of its connection.
	add([]string{protobufIface, dubboIface}, dubbotest.HandlerAnswersLate, getsError, "outer failure: deadline_exceeded")
	return rows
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
	if row.ending == dubbotest.HandlerAnswersLate {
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
	for _, row := range endingRows() {
		name := fmt.Sprintf("%s, %s", row.iface, row.ending)
		want := sdktest.CountResults(totalsOf(t, provider))
		if row.counted != notCounted {
			want[row.counted]++
		}
		if got := callWithEnding(t, provider, caller, row); resultOfCall(got) != row.caller {
			t.Errorf("%s: the caller got %v, want %s", name, got, row.caller)
		}
		wantInFlight(t, provider, 0)
		if got := sdktest.CountResults(totalsOf(t, provider)); !maps.Equal(got, want) {
			t.Errorf("%s: the provider counts %v, want %v", name, got, want)
		}
	}
	totals := totalsOf(t, provider)
	if text := fmt.Sprint(totals); strings.Contains(text, dubbotest.ErrorText) || strings.Contains(text, "$invoke") {
		t.Errorf("the report has the text of an error, or a generic call without its method: %s", text)
	}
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
		caller.CallWith(protobufIface+kind, "", dubbotest.FilterFails)
		caller.CallWith(protobufIface+kind, "", dubbotest.HandlerAnswers)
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
		for _, ending := range []dubbotest.Ending{dubbotest.FilterCalls, dubbotest.FilterDropsContext} {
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
