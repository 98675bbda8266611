package rpc

import (
	"context"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// recordingInvoker keeps the baggage and the decisions of its last call.
type recordingInvoker struct {
	base.Invoker

	baggage, decisions string
}

func (r *recordingInvoker) Invoke(ctx context.Context, inv base.Invocation) result.Result {
	r.baggage, _ = inv.GetAttachment(baggageKey)
	r.decisions = tracing.FromContext(ctx).Text()
	return &result.RPCResult{}
}

// A service with only OpenTelemetry gets the decisions as baggage, and passes nothing else on.
func TestBaggageCrossesAServiceWithoutTheSDK(t *testing.T) {
	const decisions = "#7~checkout:b:1"
	tracer := newCallPath(t, sdk.Identity{Service: "gateway"}, rulestest.Active("checkout", "order", sdk.PerColor[int]{Blue: 1, Green: 9999}, sdk.Both(sdk.Full))).tracer
	ctx, _ := tracer.Receive(t.Context(), decisions, true)
	call := func(params ...common.Option) *recordingInvoker {
		to := &recordingInvoker{Invoker: base.NewBaseInvoker(common.NewURLWithOptions(params...))}
		(&clientFilter{tracer: tracer}).Invoke(ctx, to, invocation.NewRPCInvocation("Who", nil, map[string]any{baggageKey: "tenant=7"}))
		return to
	}
	if got := call(common.WithParamsValue(registry.KeyService, "order")).baggage; got != "tenant=7" {
		t.Errorf("an instance with the SDK gets the baggage %q", got)
	}
	plain := call()
	if want := "tenant=7,bluegreen=" + decisions; plain.baggage != want {
		t.Fatalf("got the baggage %q, want %q", plain.baggage, want)
	}
	next := &recordingInvoker{Invoker: base.NewBaseInvoker(common.NewURLWithOptions())}
	newProviderChain(tracer).Invoke(t.Context(), next, invocation.NewRPCInvocation("Who", nil, map[string]any{baggageKey: []string{plain.baggage}}))
	if next.decisions != decisions {
		t.Errorf("the next service has the decisions %q, want %q", next.decisions, decisions)
	}
}
