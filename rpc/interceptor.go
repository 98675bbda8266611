package rpc

import (
	"context"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// interceptor starts and ends the SDK's record of a call. It runs once per call, before routing,
// and has the context of the request.
type interceptor struct {
	tracer      *tracing.Tracer
	callStarter route.Starter
}

// Invoke implements dubbo-go's cluster.Interceptor. It does nothing for a request without decisions
// while no channel is active. With several registries or groups, each cluster runs the interceptor;
// Invoke then does nothing after the first time.
func (i *interceptor) Invoke(ctx context.Context, next base.Invoker, inv base.Invocation) result.Result {
	if callOf(inv) != nil || broadcastOf(inv) != nil {
		return next.Invoke(ctx, inv)
	}
	i.tracer.Wait(ctx)
	ctx, trail := i.findOrCreateTrail(ctx, inv)
	if trail == nil {
		return workaround.Invoke(ctx, next, inv)
	}
	c := i.callStarter.Start(ctx, i.tracer, trail)
	goesOn := false
	defer func() {
		if !goesOn {
			c.End()
		}
	}()
	inv.SetAttribute(callAttributeKey, c)
	wrapReplyCallback(c, inv)
	b := beginBroadcast(next, inv)
	ctx, stream := watchStream(ctx, inv)
	res := workaround.Invoke(ctx, next, inv)
	if b != nil {
		b.sendCopy(ctx, i.tracer.Client(), c, next, inv)
	}
	if res.Error() != nil {
		c.Fail()
		if err := emptyColorError(c); err != nil {
			res.SetError(err)
		}
	}
	goesOn = stream.holdCall(c, res)
	return res
}

// findOrCreateTrail returns the trail of the request from the context. If there is none, it creates one from
// the attachments, which the caller may have copied, or else starts a new request.
func (i *interceptor) findOrCreateTrail(ctx context.Context, inv base.Invocation) (context.Context, *tracing.Trail) {
	if text, ok := inv.GetAttachment(tracing.Key); ok && tracing.FromContext(ctx) == nil {
		return i.tracer.ReceiveDirect(ctx, strings.TrimSuffix(text, sdkCallerSuffix))
	}
	return i.tracer.StartCall(ctx, inv.MethodName(), nil)
}
