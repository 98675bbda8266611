package dubbotest

import (
	"context"

	"dubbo.apache.org/dubbo-go/v3"
	dubbotrace "dubbo.apache.org/dubbo-go/v3/otel/trace"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/trace"
)

// tracingOptions returns the options that make dubbo-go create and send spans.
func (n *node) tracingOptions() []dubbo.InstanceOption {
	if n.cfg.OTLPAddr == "" {
		return nil
	}
	return []dubbo.InstanceOption{dubbo.WithTracing(dubbotrace.WithEnabled(), dubbotrace.WithOtlpHttpExporter(), dubbotrace.WithEndpoint(n.cfg.OTLPAddr),
		dubbotrace.WithInsecure(), dubbotrace.WithW3cPropagator(), dubbotrace.WithAlwaysMode())}
}

// startSpan starts a span for a request, as an HTTP server would.
func (n *node) startSpan(ctx context.Context) (context.Context, func()) {
	if n.cfg.OTLPAddr == "" {
		return ctx, func() {}
	}
	ctx, span := otel.Tracer("node").Start(ctx, "request", trace.WithSpanKind(trace.SpanKindServer))
	return ctx, func() { span.End() }
}
