package bggrpc

import (
	"context"
	"sync"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// OuterServerOptions is like [ServerOptions] for a framework that puts its own interceptors before all options,
// such as Kratos. The request then begins before the framework's middleware and ends after it. So the process
// also counts the requests that the middleware refuses, and a drain waits for the middleware.
//
// The options contain grpc.UnaryInterceptor and grpc.StreamInterceptor, and grpc.NewServer panics if it gets
// one of them twice. Add your own interceptors with grpc.ChainUnaryInterceptor and grpc.ChainStreamInterceptor.
func OuterServerOptions(app App, others ...grpc.ServerOption) []grpc.ServerOption {
	s := interceptors{process: serverProcessOf(app), checked: &chainChecks{}, isOuter: true}
	return append([]grpc.ServerOption{
		grpc.UnaryInterceptor(s.serveUnary), grpc.StreamInterceptor(s.serveStream),
		grpc.ChainUnaryInterceptor(s.enterUnaryHandler), grpc.ChainStreamInterceptor(s.enterStreamHandler),
	}, others...)
}

// outerCall is the context of the framework's middleware. It receives the result of the handler.
type outerCall struct {
	context.Context
	trail *tracing.Trail

	mu      sync.Mutex // middleware may run the handler in another goroutine
	handler handlerResult
}

type outerCallKey struct{}

// Value implements context.Context.
func (c *outerCall) Value(key any) any {
	if key == (outerCallKey{}) {
		return c
	}
	return c.Context.Value(key)
}

func (c *outerCall) handlerResult() handlerResult {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.handler
}

func (c *outerCall) setHandlerResult(r tracing.Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handler = handlerResult{Result: r, hasEnded: true}
}

func (s interceptors) enterUnaryHandler(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (reply any, err error) {
	err = s.runHandler(ctx, func(ctx context.Context) (err error) {
		reply, err = handler(ctx, req)
		return err
	})
	return reply, err
}

func (s interceptors) enterStreamHandler(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	return s.runHandler(stream.Context(), func(ctx context.Context) error { return handler(srv, &serverStream{stream, ctx}) })
}

// runHandler runs the handler behind the framework's middleware, and records its result.
func (s interceptors) runHandler(ctx context.Context, handler func(context.Context) error) error {
	call, ok := ctx.Value(outerCallKey{}).(*outerCall)
	if !ok {
		return handler(ctx)
	}
	ended := tracing.Result{Failed: true, Cause: outcome.Panic} // stays if the handler panics
	defer func() { call.setHandlerResult(ended) }()
	err := handler(s.tracer.Reattach(ctx, call.trail))
	ended = resultOf(err)
	call.trail.RecordError(err)
	return err
}

// beginOuterRequest is like beginRequest. A request without decisions takes its seed from the caller's trace,
// which the framework's middleware has not read yet.
func (s interceptors) beginOuterRequest(ctx context.Context, method string) (context.Context, *tracing.Trail) {
	const traceKey = "traceparent"
	if !s.client.Rules().AnyActive() || trace.SpanContextFromContext(ctx).IsValid() {
		return s.beginRequest(ctx, method)
	}
	parent := lastValue(metadata.ValueFromIncomingContext(ctx, traceKey))
	if parent == "" {
		return s.beginRequest(ctx, method)
	}
	_, trail := s.beginRequest(propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{traceKey: parent}), method)
	return tracing.NewContext(ctx, trail), trail
}
