package bggrpc

import (
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/encodable"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ServerOptions returns the options for grpc.NewServer, followed by others. Each unary call and each
// stream then continues with the decisions that it carries, and counts as in flight until its
// handler returns. The server trusts the decisions of all its callers, unless it has [WithoutTrust].
func ServerOptions(app App, others ...grpc.ServerOption) []grpc.ServerOption {
	s := interceptors{process: serverProcessOf(app), checked: &chainChecks{}}
	return append([]grpc.ServerOption{grpc.ChainUnaryInterceptor(s.serveUnary), grpc.ChainStreamInterceptor(s.serveStream)}, others...)
}

// serverProcessOf is like processOf for a process with a server.
func serverProcessOf(app App) *process {
	p := processOf(app)
	p.census.AddServer(census.GRPC)
	return p
}

// interceptors has the interceptors of one server.
type interceptors struct {
	*process
	checked *chainChecks
	isOuter bool // see OuterServerOptions
}

func (s interceptors) serveUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (reply any, err error) {
	s.recordOuterInterceptor(&s.checked.unary)
	if info.FullMethod == healthCheckMethod && s.stop.serving.Err() != nil {
		return notServing(), nil
	}
	err = s.handleRequest(ctx, tracing.Operation{Name: info.FullMethod}, &reply, func(ctx context.Context) (err error) {
		reply, err = handler(ctx, req)
		return err
	})
	return reply, err
}

func (s interceptors) serveStream(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	s.recordOuterInterceptor(&s.checked.stream)
	return s.handleRequest(stream.Context(), tracing.Operation{Name: info.FullMethod, IsStream: true}, new(any), func(ctx context.Context) error {
		if info.FullMethod == healthWatchMethod {
			return s.stop.watchHealth(srv, stream, handler)
		}
		return handler(srv, &serverStream{stream, ctx})
	})
}

// handleRequest runs a handler as a request. The handler of a unary call sets *reply.
func (s interceptors) handleRequest(ctx context.Context, op tracing.Operation, reply *any, handler func(context.Context) error) (err error) {
	if isThroughHTTP(ctx) {
		defer s.stop.httpCalls.End()
		if isClosing := s.stop.httpCalls.Begin(); isClosing {
			return errStopping
		}
	}
	if isBuiltinGRPCMethod(op.Name) || s.healthChecks.HasPath(op.Name) {
		return handler(ctx)
	}
	s.census.CountCall(census.GRPC, interfaceOf(op.Name), op.Name, func() string { return senderOf(ctx) })
	s.tracer.Wait(ctx)
	begin := s.beginRequest
	if s.isOuter {
		begin = s.beginOuterRequest
	}
	ctx, trail := begin(ctx, op.Name)
	s.tracer.Handle(trail, op, func() (r tracing.Result) {
		if s.isOuter && trail != nil {
			call := &outerCall{Context: ctx, trail: trail}
			err = handler(call)
			r = resultForCaller(ctx, err, call.handlerResult())
		} else {
			err = handler(ctx)
			r = resultForCaller(ctx, err, handlerResult{Result: resultOf(err), hasEnded: true})
		}
		trail.RecordError(err)
		if err == nil && trail.Root() && !r.IsCanceled {
			refusal := encodable.Check(*reply)
			trail.RecordError(refusal)
			r.IsCut = refusal != nil
		}
		return r
	})
	return err
}

// readDecisions reads the decisions of a call. A caller with the SDK also names the method that it calls.
func (p *process) readDecisions(ctx context.Context, method string) (context.Context, *tracing.Trail) {
	text := lastValue(metadata.ValueFromIncomingContext(ctx, tracing.Key))
	if text != "" && lastValue(metadata.ValueFromIncomingContext(ctx, tracing.TargetKey)) == method {
		return p.tracer.ReceiveDirect(ctx, text)
	}
	if p.census.IsOut() {
		p.census.KeepArrival(healthcheck.Arrival{Request: method, Sender: senderOf(ctx), IsRPC: true})
	}
	p.handlePlainCaller(ctx)
	if text == "" {
		text = tracing.FromBaggageHeaders(metadata.ValueFromIncomingContext(ctx, baggageKey))
	}
	if text == "" && p.client.Rules().Asks() { // this process decides the request
		ctx = tracing.ContextWithAttributes(ctx, attributesOf(ctx, method))
	}
	if isUntrusted(ctx) {
		return p.tracer.ReceiveFromOutside(ctx)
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
