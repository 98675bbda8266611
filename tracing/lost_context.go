package tracing

import (
	"context"
	"sync"

	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// StartCall works like [Tracer.Start] for an outgoing call to target, which is a method or a
// service. A request that has ended may leave a drained colour, see [Detach]. If the process
// serves requests and ctx belongs to none, the log and the report name the target.
func (t *Tracer) StartCall(ctx context.Context, target string, attributes sdk.Attributes) (context.Context, *Trail) {
	if ctx, trail := t.findRequest(ctx, target); trail != nil {
		return ctx, trail
	}
	return t.startRoot(ctx, attributes)
}

// findRequest returns the trail for a call to target; nil if its request has none, or there is no request.
func (t *Tracer) findRequest(ctx context.Context, target string) (context.Context, *Trail) {
	if trail, ok := lostcontext.Value(ctx, contextKey{}).(*Trail); ok {
		t.leaveDrainedColors(trail, target)
		return ctx, trail // nil if the program has hidden it
	}
	if text := t.lostContexts.Decisions(ctx); text != "" {
		return t.beginInboundRequest(ctx, incomingDecisions{text: text, carrier: carrierOwn, callerHasSDK: true})
	}
	t.lostContexts.Check(ctx, target)
	return ctx, nil
}

// lostContextDetector returns the detector of a process, and creates it at the first call.
func lostContextDetector(client *sdk.Client, recorder *outcome.Recorder) *lostcontext.Detector {
	return client.Process().LostContexts.Get(func() *lostcontext.Detector {
		d := &lostcontext.Detector{Received: &recorder.ReceivedRequests}
		var addPart sync.Once
		d.OnFound = func(target string) {
			client.Logger().Warn("bluegreen: this process makes calls without the context of a request, so one request can use both colours; "+
				"pass the request's context, or begin background work with Tracer.Start", "target", target)
			addPart.Do(func() { client.AddPart(lostcontext.Section, sdk.SectionFunc(func() any { return d.Targets() })) })
			client.Recheck()
		}
		d.Plain.HasTrace = func(ctx context.Context) bool { return trace.SpanContextFromContext(ctx).IsValid() }
		var addServersPart sync.Once
		d.Plain.OnFound = func() {
			client.Logger().Warn("bluegreen: this process serves requests past the SDK, so one request can use both colours; "+
				"serve HTTP with app.ListenAndServe, and gRPC with bggrpc.ServerOptions", "servers", d.Plain.Named())
			addServersPart.Do(func() {
				client.AddPart(lostcontext.PlainServersSection, sdk.SectionFunc(func() any { return d.Plain.Named() }))
			})
			client.Recheck()
		}
		return d
	})
}
