package rpc

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"

	"github.com/bluegreen-go/bluegreen/internal/input/attributes"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// providerFilters puts the provider's filter before a list of filters, and the handler's filter after it.
func providerFilters(list string) string {
	return joinFilterNames(joinFilterNames(providerFilterName, list), handlerFilterName)
}

// providerFilter is the first filter of a service. It reads the decisions from the attachments, counts the
// request as in flight while the other filters and the handler run, and counts the result that the caller gets.
type providerFilter struct {
	passResponse
	tracer          *tracing.Tracer
	census          *census.Recorder
	runningHandlers *atomic.Int64
	slabs           sync.Pool // of *incomingCallSlab
}

func newProviderFilter(tracer *tracing.Tracer, runningHandlers *atomic.Int64) *providerFilter {
	f := &providerFilter{tracer: tracer, census: census.Of(tracer.Client().Process()), runningHandlers: runningHandlers}
	f.census.AddServer(census.Dubbo)
	return f
}

// Invoke implements dubbo-go's filter.Filter.
func (f *providerFilter) Invoke(ctx context.Context, invoker base.Invoker, inv base.Invocation) result.Result {
	if inv.MethodName() == constant.Echo { // a health check
		return invoker.Invoke(ctx, inv)
	}
	f.runningHandlers.Add(1)
	defer f.runningHandlers.Add(-1)
	f.census.CountCall(census.Dubbo, calledInterface(invoker), methodOf(inv), func() string { return senderOf(ctx, inv) })
	ctx, trail := f.readDecisions(ctx, invoker, inv)
	var res result.Result
	f.tracer.Handle(trail, tracing.Operation{Name: methodOf(inv), IsStream: streamOf(inv) != nil}, func() tracing.Result {
		if trail == nil {
			res = invoker.Invoke(f.newCall(ctx, nil), inv) // see isIncomingCall
			return tracing.Result{}
		}
		call := f.newCall(ctx, trail)
		if own, ok := inv.(*invocation.RPCInvocation); ok {
			own.SetCallBack(call)
		}
		deadline := deadlineOfDubboCall(invoker.GetURL(), inv)
		res = invoker.Invoke(call, inv)
		call.recordError(res)
		caller := stateOfCaller(ctx, deadline)
		r := resultForCaller(res, call.handlerResult(), caller)
		if r.Code == codeOfLimiters && r.IsOuter && hasLimiter(invoker.GetURL()) {
			r.Code, r.Cause = "", causeRefused
		}
		r.IsCanceled, r.IsRetry = caller == callerCanceled, inv.GetAttachmentInterface(copyKey) != nil
		if !r.Failed && trail.Root() && caller == callerWaits {
			refusal := checkReply(res)
			trail.RecordError(refusal)
			r.IsCut = refusal != nil
		}
		return r
	})
	return res
}

// readDecisions begins the request of an incoming call.
func (f *providerFilter) readDecisions(ctx context.Context, invoker base.Invoker, inv base.Invocation) (context.Context, *tracing.Trail) {
	text, found := inv.GetAttachment(tracing.Key)
	if !found {
		text = tracing.FromBaggageHeaders(baggageOf(inv)) // from a caller with only OpenTelemetry
		found = text != ""
	}
	if text, isDirect := strings.CutSuffix(text, sdkCallerSuffix); isDirect {
		return f.tracer.ReceiveDirect(ctx, text)
	}
	if f.census.IsOut() {
		f.census.KeepArrival(healthcheck.Arrival{Request: calledInterface(invoker) + "." + methodOf(inv), Sender: senderOf(ctx, inv), IsRPC: true})
	}
	// Without decisions, the caller has no SDK, and this process decides the request.
	rules := f.tracer.Client().Rules()
	if !found && rules.Asks() {
		ctx = tracing.ContextWithAttributes(ctx, attachmentAttributes(inv))
	}
	if !found && rules.AnyActive() && hasTraceFilter(invoker) { // the trace gives the seed, but its filter runs later
		ctx = otel.GetTextMapPropagator().Extract(ctx, propagation.MapCarrier(textAttachments(inv)))
	}
	return f.tracer.Receive(ctx, text, found)
}

func hasTraceFilter(invoker base.Invoker) bool {
	url := invoker.GetURL()
	return url != nil && strings.Contains(url.GetParam(constant.ServiceFilterKey, ""), constant.OTELServerTraceKey)
}

// incomingCall connects the two filters of a service. It is in both the context and the invocation, because
// the filters between them may replace either one. In the invocation it takes the place of the callback, which
// only callers use: an attribute would cost two allocations.
type incomingCall struct {
	context.Context
	trail *tracing.Trail // nil for a request without decisions

	mu      sync.Mutex // a filter may run the handler in another goroutine
	handler handlerResult
}

type incomingCallKey struct{}

// incomingCallSlab is memory for several calls, which is allocated at once. No element is used twice, because a
// handler may keep its context.
type incomingCallSlab struct {
	calls     [16]incomingCall
	usedCount int
}

func (f *providerFilter) newCall(ctx context.Context, trail *tracing.Trail) *incomingCall {
	slab, _ := f.slabs.Get().(*incomingCallSlab)
	if slab == nil {
		slab = &incomingCallSlab{}
	}
	call := &slab.calls[slab.usedCount]
	if slab.usedCount++; slab.usedCount < len(slab.calls) {
		f.slabs.Put(slab)
	}
	call.Context = ctx
	call.trail = trail
	return call
}

// Value implements context.Context.
func (c *incomingCall) Value(key any) any {
	switch key {
	case incomingCallKey{}:
		return c
	case lostcontext.CopierKey{}:
		return lostcontext.Copier(withOwnAttachments)
	}
	return c.Context.Value(key)
}

// incomingCallOf returns nil for a request without decisions.
func incomingCallOf(ctx context.Context, inv base.Invocation) *incomingCall {
	if own, ok := inv.(*invocation.RPCInvocation); ok {
		if call, ok := own.CallBack().(*incomingCall); ok {
			return call
		}
	}
	if call, ok := ctx.Value(incomingCallKey{}).(*incomingCall); ok && call.trail != nil {
		return call
	}
	return nil
}

func (c *incomingCall) handlerResult() handlerResult {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.handler
}

func (c *incomingCall) setHandlerResult(r tracing.Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handler = handlerResult{Result: r, hasEnded: true}
}

func (c *incomingCall) recordError(res result.Result) {
	if res != nil {
		c.trail.RecordError(res.Error())
	}
}

// handlerFilter is the last filter of a service. It records how the handler itself has ended.
type handlerFilter struct {
	passResponse
	tracer *tracing.Tracer
}

// Invoke implements dubbo-go's filter.Filter.
func (f *handlerFilter) Invoke(ctx context.Context, invoker base.Invoker, inv base.Invocation) result.Result {
	call := incomingCallOf(ctx, inv)
	if call == nil {
		return invoker.Invoke(ctx, inv)
	}
	ended := tracing.Result{Failed: true, Cause: outcome.Panic} // stays if the handler panics
	defer func() { call.setHandlerResult(ended) }()
	res, hasPanicked := workaround.InvokeHandler(f.tracer.Reattach(ctx, call.trail), invoker, inv)
	if ended = resultOf(res); hasPanicked {
		ended.Cause = outcome.Panic
	}
	call.recordError(res)
	return res
}

// passResponse is the part of a filter that leaves responses as they are.
type passResponse struct{}

// OnResponse implements dubbo-go's filter.Filter.
func (passResponse) OnResponse(_ context.Context, res result.Result, _ base.Invoker, _ base.Invocation) result.Result {
	return res
}

// methodOf returns the method that a call asks for. A generic call names it in its first argument.
func methodOf(inv base.Invocation) string {
	if inv.IsGenericInvocation() {
		if name, ok := inv.Arguments()[0].(string); ok {
			return name
		}
	}
	return inv.MethodName()
}

// attachmentAttributes returns the text attachments of a call as attributes. triple sends their names in
// lower case, the dubbo protocol sends them unchanged; attribute names match in any case.
func attachmentAttributes(inv base.Invocation) sdk.Attributes {
	values := textAttachments(inv)
	return func(name string) (string, bool) { return attributes.Get(values, name) }
}

func textAttachments(inv base.Invocation) map[string]string {
	values := make(map[string]string, len(inv.Attachments()))
	for name := range inv.Attachments() {
		if v, ok := inv.GetAttachment(name); ok {
			values[name] = v
		}
	}
	return values
}
