package rpc_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// An asynchronous call counts as in flight at its caller until the callback receives the reply,
// even if the request that made the call has ended.
func TestAsyncCallIsInFlightUntilItsReply(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "payment"))
	var payments []*dubbotest.Node
	for _, color := range []string{"blue", "green"} {
		cfg := w.config("payment", color)
		cfg.Provide = []string{"d.payment", "x.payment"}
		payments = append(payments, w.launch(cfg))
	}
	pricing := w.start("pricing", "", "d.payment", "x.payment")
	gateway := w.start("gateway", "", "d.payment", "x.payment", "x.pricing")
	w.awaitConverged(1, pricing, gateway)
	eventually.True(t, "the gateway sees pricing", func() bool { return len(gateway.Call("x.pricing", "", 1, 1).Errors) == 0 })
	const async = "d.payment" + dubbotest.Async
	for _, c := range []struct {
		name   string
		caller *dubbotest.Node
		call   func() dubbotest.Result
	}{
		{"a request of its own", gateway, func() dubbotest.Result { return gateway.Call(async, "@gate", 1, 1) }},
		{"after the request", pricing, func() dubbotest.Result {
			if left := gateway.Call("x.pricing", "@later("+async+"(@gate))", 1, 1); len(left.Errors) > 0 {
				return left
			}
			return pricing.OpenGate()
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			before := startedRequests(payments[0]) + startedRequests(payments[1])
			replied := make(chan dubbotest.Result, 1)
			go func() { replied <- c.call() }()
			eventually.True(t, "the call is at the gate", func() bool {
				return payments[0].CountCallsAtGate()+payments[1].CountCallsAtGate() == 1 && startedRequests(payments[0])+startedRequests(payments[1]) == before+1
			})
			wantSticky(t, c.caller.Call("x.payment", "", 20, 1)) // takes longer than sending the call
			if f := c.caller.State().Channels[0].InFlight; f.Blue+f.Green != 1 {
				t.Errorf("%+v in flight at the caller before the reply, want 1", f)
			}
			for _, n := range payments {
				n.OpenGate()
			}
			if got := <-replied; sum(got.Replies) != 1 {
				t.Errorf("replies %v, errors %v; want 1 reply", got.Replies, got.Errors)
			}
			for _, n := range append(payments, c.caller) {
				wantInFlight(t, n, 0)
				wantNoMisroutedCalls(t, n)
			}
		})
	}
}
