package rpc

import (
	"context"
	"errors"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// A request that the handler answers with an error counts as failed, for the colour of the process
// that has handled it; others do not.
func TestFailedRequestsAreCounted(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "order", Color: sdk.Green}, checkoutChannel(sdk.UseOther))
	for _, err := range []error{nil, errors.New("out of stock"), nil} {
		handler := &instance{onInvoke: func(context.Context, base.Invocation) result.Result { return &result.RPCResult{Err: err} }}
		inv := newInvocation()
		inv.SetAttachment(tracing.Key, "#7~checkout:g:7")
		if got := p.provider.Invoke(t.Context(), handler, inv).Error(); !errors.Is(got, err) {
			t.Errorf("answered %v, want %v", got, err)
		}
	}
	count := p.tracer.Client().Activity().Counter("checkout")
	if got := count.Failures(sdk.Green); got != 1 || count.Failures(sdk.Blue) != 0 || count.Starts(sdk.Green) != 3 {
		t.Errorf("%d failed of %d, want 1 of 3", got, count.Starts(sdk.Green))
	}
}

// A handler that panics has failed, under the name of its method.
func TestPanicsAreCounted(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "order", Color: sdk.Green}, checkoutChannel(sdk.UseOther))
	sdktest.Outcomes(t, p.tracer.Client(), "checkout")
	inv := newInvocation()
	inv.SetAttachment(tracing.Key, "#7~checkout:g:7")
	func() {
		defer func() { _ = recover() }()
		p.provider.Invoke(t.Context(), &instance{onInvoke: func(context.Context, base.Invocation) result.Result { panic("bug") }}, inv)
	}()
	if got, want := sdktest.Outcomes(t, p.tracer.Client(), "checkout"), "call "+inv.MethodName()+" green 1/1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
