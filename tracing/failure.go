package tracing

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RecordError records the error with which the request ends; the first one counts, and nil does nothing. During a
// release, the process logs a few failed requests with their errors. No report contains an error. The adapters
// call RecordError. An HTTP handler may call it; otherwise the log has the start of the response.
func (t *Trail) RecordError(err error) {
	if t == nil || err == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err == nil {
		t.err = new(err)
	}
}

// RecordTrace records the trace in ctx as that of the request, so that an abort can name it. Adapters call it if
// the span of the request begins after its trail. It does not allocate.
func (t *Trail) RecordTrace(ctx context.Context) {
	if t != nil {
		t.recordSpan(trace.SpanContextFromContext(ctx))
	}
}

// recordSpan keeps the trace of the first span of this process. Until there is one, it keeps that of the caller.
func (t *Trail) recordSpan(span trace.SpanContext) {
	if t == nil || !span.HasTraceID() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.hasLocalSpan {
		return
	}
	t.trace, t.hasLocalSpan = outcome.Trace{ID: span.TraceID(), State: outcome.Unsampled}, !span.IsRemote()
	if span.IsSampled() {
		t.trace.State = outcome.Sampled
	}
}

// recordCallerTrace reads the trace of a bad HTTP request from its headers, because the middleware for tracing
// may run inside that of the SDK. It reads only traceparent: the global propagator would link four more modules.
func (t *Trail) recordCallerTrace(r *http.Request) {
	if t != nil && r.Header["Traceparent"] != nil && t.knownTrace().State == outcome.Untraced {
		t.RecordTrace(propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header)))
	}
}

func (t *Trail) knownTrace() outcome.Trace {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.trace
}

// maxErrorBodyBytes is the part of a failed response that stands for its error.
const maxErrorBodyBytes = 512

// recordErrorBody takes the first write of a response with a status from 500 as the error of its request.
func recordErrorBody[Text string | []byte](r *response, body Text) {
	if r.status >= http.StatusInternalServerError && r.size == 0 && len(body) > 0 && r.Header().Get("Content-Encoding") == "" {
		r.trail.RecordError(errors.New(strings.TrimSpace(string(body[:min(len(body), maxErrorBodyBytes)]))))
	}
}

// CountAttempt counts one attempt of a call to a service, by the channel and colour of d. So the gate health and
// the brake see a service that hangs or crashes, and reports nothing. err may be nil. Adapters call it.
func (t *Trail) CountAttempt(ctx context.Context, d sdk.Decision, service string, result Result, err error) {
	t.countAttempt(ctx, d, service, result, err, true)
}

// countAttempt uses isBlamed only for a cancelled attempt.
func (t *Trail) countAttempt(ctx context.Context, d sdk.Decision, service string, result Result, err error, isBlamed bool) {
	if t == nil || d.Color == sdk.Neutral || t.isTester() {
		return
	}
	if !result.IsCanceled || isBlamed {
		t.counters.lostColors.Count(service, outcome.Color(d.Color), result.Failed || result.IsCanceled)
	}
	counts := t.counters.outcomes.Channel(d.Channel)
	if counts == nil {
		return
	}
	r := outcome.Request{Kind: outcome.Attempt, Color: outcome.Color(d.Color), Name: service, Seed: uint32(t.seed), HasFailed: result.Failed}
	if r.Kind = result.kindIn(counts, outcome.Attempt); r.Kind.IsCut() && result.Cause == outcome.Incomplete {
		r.Kind = r.Kind.Midway()
	}
	if result.Failed || result.IsCanceled {
		t.RecordTrace(ctx)
		r.Code, r.Cause, r.Err, r.Trace = result.Code, result.Cause, err, t.knownTrace()
	}
	if result.IsCanceled {
		counts.CountCanceledAttempt(&r, isBlamed)
	} else {
		counts.CountAttempt(&r)
	}
}

// resultOfAttempt returns the result of an HTTP call. status is 0 without a response.
func resultOfAttempt(hasFailed bool, status int) Result {
	if status >= http.StatusInternalServerError {
		return resultOfStatus(status)
	}
	return Result{Failed: hasFailed}
}
