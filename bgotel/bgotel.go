// Package bgotel is for services with OpenTelemetry: it lets them split their own spans, metrics and logs by colour
// and version.
//
// Put [Attributes] into the resource of all providers, and add [SpanProcessor] to the tracer provider. The package
// links OpenTelemetry's trace SDK, and does no work for spans that are not recorded.
package bgotel

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface{ Tracer() *tracing.Tracer }

// Attributes returns the resource attributes service.name, service.version, bluegreen.process.color and
// bluegreen.process.lane, as far as the process has them.
//
// The last two differ from [tracing.AttrColor] and [tracing.AttrLane], which describe a request. So they can become
// labels of metrics that already have those attributes.
func Attributes(app App) []attribute.KeyValue {
	id := app.Tracer().Client().Identity()
	all := []attribute.KeyValue{attribute.String("service.name", id.Service)}
	if id.Version != "" {
		all = append(all, attribute.String("service.version", id.Version))
	}
	if id.Color != sdk.Neutral {
		all = append(all, attribute.String("bluegreen.process.color", id.Color.String()))
	}
	if id.Lane != "" {
		all = append(all, attribute.String("bluegreen.process.lane", id.Lane))
	}
	return all
}

// SpanProcessor returns a processor that gives each span the colour and the lane of its request, see
// [tracing.Tracer.AnnotateSpan]. With it, tracing middleware may run before or after the SDK.
func SpanProcessor(app App) sdktrace.SpanProcessor { return spanProcessor{app.Tracer()} }

type spanProcessor struct{ tracer *tracing.Tracer }

func (p spanProcessor) OnStart(parent context.Context, span sdktrace.ReadWriteSpan) {
	p.tracer.AnnotateSpan(parent, span, span.SpanKind())
}

func (spanProcessor) OnEnd(sdktrace.ReadOnlySpan)      {}
func (spanProcessor) Shutdown(context.Context) error   { return nil }
func (spanProcessor) ForceFlush(context.Context) error { return nil }
