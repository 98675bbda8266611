package bggrpc

import (
	"context"
	"net"
	"slices"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/stats"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ServerOptions returns the options for grpc.NewServer, followed by others. Each unary call and each
// stream then continues with the decisions that it carries, and counts as in flight until its
// handler returns. The server trusts the decisions of all its callers.
func ServerOptions(app App, others ...grpc.ServerOption) []grpc.ServerOption {
	p := processOf(app)
	p.countFailuresOnce.Do(func() { // tells control that this process counts failed requests
		p.client.AddPart("failures", sdk.PartFunc(func(*sdk.Channel) []string { return nil }))
	})
	first := []grpc.ServerOption{grpc.ChainUnaryInterceptor(p.interceptUnary), grpc.ChainStreamInterceptor(p.interceptStream)}
	// The last stats handler sees the span of otelgrpc.
	return slices.Concat(first, others, []grpc.ServerOption{grpc.StatsHandler(requestHandler{p})})
}

// requestHandler begins and ends the requests of a server. A stats handler runs before all
// interceptors, also before those that a framework such as Kratos puts first.
type requestHandler struct{ *process }

// request is an incoming call, and the context through which its later events find it.
type request struct {
	context.Context
	method string
	trail  *tracing.Trail
	work   tracing.Work
}

type requestKey struct{}

// Value implements context.Context.
func (r *request) Value(key any) any {
	if key == (requestKey{}) {
		return r
	}
	return r.Context.Value(key)
}

// TagRPC implements stats.Handler. No further event follows for a method that the server lacks.
func (h requestHandler) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	if isBuiltinGRPCMethod(info.FullMethodName) || ctx.Value(requestKey{}) != nil {
		return ctx
	}
	h.tracer.Wait(ctx)
	r := &request{method: info.FullMethodName}
	r.Context, r.trail = h.readDecisions(ctx, r.method)
	return r
}

// HandleRPC implements stats.Handler. It sees each event twice if a server has the options twice.
func (h requestHandler) HandleRPC(ctx context.Context, event stats.RPCStats) {
	switch e := event.(type) {
	case *stats.Begin:
		if r, ok := ctx.Value(requestKey{}).(*request); ok && r.work == (tracing.Work{}) {
			r.work = h.tracer.Begin(r.trail, tracing.Operation{Name: r.method, IsStream: e.IsClientStream || e.IsServerStream})
		}
	case *stats.End:
		if r, ok := ctx.Value(requestKey{}).(*request); ok && r.work != (tracing.Work{}) {
			r.work.End(tracing.Result{Failed: isServerError(e.Error), Code: codeOf(e.Error).String()})
			r.work = tracing.Work{}
		}
	}
}

// TagConn implements stats.Handler.
func (requestHandler) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

// HandleConn implements stats.Handler.
func (requestHandler) HandleConn(context.Context, stats.ConnStats) {}

func (p *process) interceptUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	p.annotateLaterSpan(ctx)
	return p.stop.interceptUnary(ctx, req, info, handler)
}

func (p *process) interceptStream(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	p.annotateLaterSpan(stream.Context())
	return p.stop.interceptStream(srv, stream, info, handler)
}

// annotateLaterSpan adds the decision to a span that has begun after the request, such as that of
// Kratos' middleware.
func (p *process) annotateLaterSpan(ctx context.Context) {
	if r, ok := ctx.Value(requestKey{}).(*request); ok && r.trail != nil && !trace.SpanContextFromContext(ctx).Equal(trace.SpanContextFromContext(r)) {
		p.tracer.AnnotateRequest(ctx, r.trail)
	}
}

// readDecisions reads the decisions of a call. A caller with the SDK also names the method that it calls.
func (p *process) readDecisions(ctx context.Context, method string) (context.Context, *tracing.Trail) {
	text := lastValue(metadata.ValueFromIncomingContext(ctx, tracing.Key))
	if text != "" && lastValue(metadata.ValueFromIncomingContext(ctx, tracing.TargetKey)) == method {
		return p.tracer.ReceiveDirect(ctx, text)
	}
	if text == "" {
		text = tracing.FromBaggageHeaders(metadata.ValueFromIncomingContext(ctx, baggageKey))
	}
	if text == "" && p.client.Rules().Asks() { // this process decides the request
		ctx = tracing.ContextWithAttributes(ctx, attributesOf(ctx, method))
	}
	return p.tracer.Receive(ctx, text, text != "")
}

// lastValue returns the last value of a key, which is the newest one; "" if there is none.
func lastValue(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// baggageKey is the metadata key of W3C baggage.
const baggageKey = "baggage"

// attributesOf returns the attributes of an incoming call, with the names that they have for HTTP.
func attributesOf(ctx context.Context, method string) sdk.Attributes {
	return func(name string) (string, bool) {
		switch name {
		case ":path":
			return method, true
		case ":host":
			name = ":authority"
		case ":ip":
			from, ok := peer.FromContext(ctx)
			if !ok {
				return "", false
			}
			ip, _, err := net.SplitHostPort(from.Addr.String())
			return ip, err == nil
		}
		values := metadata.ValueFromIncomingContext(ctx, name)
		if len(values) == 0 {
			return "", false
		}
		return values[0], true
	}
}
