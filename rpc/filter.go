package rpc

import (
	"context"
	"slices"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// clientFilter writes the decisions into the attachments. It runs once per attempt, after dubbo-go
// has chosen the instance and before the OpenTelemetry filter.
type clientFilter struct {
	passResponse
	tracer *tracing.Tracer
}

// Invoke implements dubbo-go's filter.Filter.
func (f *clientFilter) Invoke(ctx context.Context, invoker base.Invoker, inv base.Invocation) result.Result {
	return workaround.Attempt(ctx, invoker, inv, f.invokeWithDecisions)
}

// invokeWithDecisions takes the trail from the call, not from the context: the failback cluster can
// retry a call with the context of another request.
func (f *clientFilter) invokeWithDecisions(ctx context.Context, invoker base.Invoker, inv base.Invocation) result.Result {
	if b := broadcastOf(inv); b != nil && b.decisions != "" {
		return f.sendCopy(ctx, b, invoker, inv)
	} else if b != nil {
		b.reached[invoker.GetURL().Location] = true
	}
	c := callOf(inv)
	trail := trailOf(ctx, c)
	text := trail.Text()
	if text == "" {
		clearStaleAttachment(trail, inv)
		return forward(ctx, invoker, inv)
	}
	url := invoker.GetURL()
	writeDecisions(f.tracer, trail, url, inv)
	needsMember := url != nil && url.GetParam(registry.KeyService, "") == ""
	if url != nil && strings.Contains(url.GetParam(constant.ReferenceFilterKey, ""), constant.OTELClientTraceKey) {
		if inv.GetAttachmentInterface(baggageKey) == nil {
			ctx = tracing.ContextWithBaggage(ctx, text)
		} else { // our member alone must not make that filter replace the attachment
			ctx, needsMember = tracing.ContextForPropagator(ctx, text), true
		}
	}
	updateBaggage(inv, text, needsMember)
	if c == nil {
		return forward(ctx, invoker, inv)
	}
	countBalancerCrossing(c, url)
	c.SetTarget(inv.MethodName(), url != nil && url.GetParam(registry.KeyMark, "") != "")
	return f.attempt(ctx, c, invoker, inv)
}

// A caller appends sdkCallerSuffix to the decisions only for an instance with [registry.KeyMark].
// That instance removes the mark. So a process without the SDK never gets a mark that it could pass
// on, and the mark proves that the caller has the SDK. [tracing.TargetKey] would do the same, but a
// second attachment costs ten allocations in each call.
const sdkCallerSuffix = "!"

// writeDecisions puts the decisions into the attachments unless they are already there. The router has
// usually written them before.
func writeDecisions(tracer *tracing.Tracer, trail *tracing.Trail, url *common.URL, inv base.Invocation) {
	text := trail.Text()
	if text == "" {
		return
	}
	isMarked := url != nil && url.GetParam(registry.KeyMark, "") != ""
	if !isMarked { // a provider with the SDK writes the colours itself
		writeColorAttachmentsForJava(tracer.Client().Rules(), trail, inv)
	}
	is, _ := inv.GetAttachmentInterface(tracing.Key).(string)
	switch is, hasMark := strings.CutSuffix(is, sdkCallerSuffix); {
	case is == text && hasMark == isMarked:
		return
	case isMarked:
		inv.SetAttachment(tracing.Key, text+sdkCallerSuffix)
	default:
		inv.SetAttachment(tracing.Key, trail.TextValue())
	}
	if header := tracer.Client().Rules().LaneHeader(); header != "" && trail.Lane() != "" {
		inv.SetAttachment(header, trail.Lane())
	}
}

// attempt makes one attempt of a call. It counts the attempt as in flight even if the call has
// already ended.
func (f *clientFilter) attempt(ctx context.Context, c *route.Call, invoker base.Invoker, inv base.Invocation) result.Result {
	if c.Over() {
		defer c.Attempt()()
	}
	res := forward(ctx, invoker, inv)
	failed := res.Error() != nil
	if !streamWatchOf(inv).isOpen(res) { // the interceptor counts a stream when it ends
		c.AttemptedWith(resultOfAttempt(ctx, res), res.Error())
	}
	switch {
	case failed && retriesInBackground(invoker.GetURL()):
		c.Await(maxFailbackWait)
	case !failed && isAsyncCall(invoker.GetURL(), inv):
		c.AwaitReply(replyTimeout(invoker.GetURL()))
	}
	return res
}

// maxFailbackWait is how long a failed call of the failback cluster counts as in flight while it
// waits for the next attempt. dubbo-go waits 7 s at most, unless its queue is long.
const maxFailbackWait = 15 * time.Second

// retriesInBackground reports whether the cluster makes further attempts after the call has returned.
func retriesInBackground(url *common.URL) bool {
	return url != nil && url.GetParam(constant.ClusterKey, "") == constant.ClusterKeyFailback
}

func trailOf(ctx context.Context, c *route.Call) *tracing.Trail {
	if c != nil {
		return c.Trail()
	}
	return tracing.FromContext(ctx)
}

// clearStaleAttachment clears the attachment if the request carries no decisions. Otherwise a handler that
// passes its context on would also forward the attachment it received, even one that was refused.
func clearStaleAttachment(trail *tracing.Trail, inv base.Invocation) {
	if trail == nil {
		return
	}
	if stale, ok := inv.GetAttachment(tracing.Key); ok && stale != "" {
		inv.SetAttachment(tracing.Key, "")
	}
	updateBaggage(inv, "", false)
}

// updateBaggage replaces the decision in the baggage attachment with text. dubbo-go writes new baggage
// only in its OpenTelemetry filter. Without this filter, a handler's context would forward the
// baggage of the incoming request.
//
// If the attachment has no decision, it gets one only with needsMember, because an attachment costs ten allocations.
// An instance without the SDK needs the member: its OpenTelemetry passes the baggage on.
func updateBaggage(inv base.Invocation, text string, needsMember bool) {
	if headers := baggageOf(inv); needsMember || hasDecision(headers) {
		if renewed := tracing.RenewBaggage(headers, text); len(headers) != 1 || headers[0] != renewed {
			inv.SetAttachment(baggageKey, renewed)
		}
	}
}

func baggageOf(inv base.Invocation) []string {
	switch v := inv.GetAttachmentInterface(baggageKey).(type) {
	case string:
		return []string{v}
	case []string:
		return v
	}
	return nil
}

func hasDecision(baggage []string) bool {
	return slices.ContainsFunc(baggage, func(header string) bool { return strings.Contains(header, tracing.Key) })
}

// baggageKey is the attachment that holds W3C baggage.
const baggageKey = "baggage"

// forward calls the next filter or the instance. The call counts as load of the instance until it
// returns.
func forward(ctx context.Context, invoker base.Invoker, inv base.Invocation) result.Result {
	if p := peerOf(invoker.GetURL()); p != nil {
		p.load.Begin()
		defer p.load.End()
	}
	return invoker.Invoke(ctx, inv)
}

// countBalancerCrossing counts a crossing if the load balancer chose an instance of another colour than the router
// decided.
func countBalancerCrossing(c *route.Call, url *common.URL) {
	if url == nil {
		return
	}
	d, _ := c.Decided()
	if d.Reason == sdk.None || d.Color == sdk.Neutral {
		return
	}
	if is := url.GetParam(registry.KeyColor, ""); is != "" && is != d.Color.String() {
		c.Crossed(sdk.Decision{Channel: d.Channel, From: d.Color, Color: d.Color.Other(), Reason: "load-balancer"})
	}
}
