package tracing

import (
	"cmp"
	"context"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Operation says what a request does.
type Operation struct {
	// Kind and Name are the arguments of [Trail.SetOperation].
	Kind, Name string
	// Path tells this one request from others, and may have any value. If a drain waits for a request, its blocker has
	// Name, and the process logs Path. For work with a Kind, the blocker has Path in place of Name.
	Path string
	// IsStream means that the request may never end. In a process outside the channel, a stream that
	// has run for 10 s continues on the other colour when its colour is drained.
	IsStream bool
	// SentDecisions is the text that a message carries under [Key]. With it, the gate health of the sender's release sees
	// whether this process fails more often for the messages of the new code.
	SentDecisions string
}

// Result says how a request has ended.
type Result struct {
	Failed bool
	// Code is an HTTP status such as "404", or the name of an RPC code such as "NotFound". It must come from a
	// small, fixed set, and may be "". Without Failed, a code other than "OK" and 1xx to 3xx is a rejection.
	Code string
	// Cause tells failures apart, such as by the class of an exception. The gate health compares each cause by
	// itself, so that frequent business errors hide no new error. A process keeps 30 names. A cause leaves the
	// process in its report: never use the text of an error. It may be "".
	Cause string
	// IsOuter marks a result that the handler has not produced: middleware has refused the request or changed
	// its result, or the caller had already given up. The gate health counts such a request only if the SDKs
	// of both colours report it.
	IsOuter bool
	// IsRetry marks a later attempt of a message. The gate health judges only the first one.
	IsRetry bool
	// IsCanceled means that the client has left before the answer began. Where the request has entered, the
	// gate health compares such requests separately from the failures. It is ignored for a stream.
	IsCanceled bool
	// IsCut means that the server could not send its whole answer to a client that waited. The request then counts
	// as failed; the gate health compares that only if the SDKs of both colours report it. It is ignored for a stream.
	IsCut bool
}

// Handle runs the handler of a request, a message or a run of a job. All adapters use it. trail comes
// from [Tracer.Start] or [Tracer.Receive] and may be nil.
//
// The work counts as in flight until handler returns, even if a release begins later. Handle then
// counts the result. A panic counts as a failure and continues. If the trail is already open, the
// code that opened it counts the result. Handle does not allocate.
func (t *Tracer) Handle(trail *Trail, op Operation, handler func() Result) {
	if op.Kind == "" {
		t.handle(trail, op, op.Name, sdk.TaskPath{Path: op.Path}, handler)
	} else {
		t.handle(trail, op, cmp.Or(op.Path, op.Name), sdk.TaskPath{}, handler)
	}
}

// handle works like Handle. name and path describe the work to a drain.
func (t *Tracer) handle(trail *Trail, op Operation, name string, path sdk.TaskPath, handler func() Result) {
	t.census.Count(census.Kind(op.Kind), op.Name)
	var decided sdk.Decided
	if trail != nil {
		decided = (*trackedTrail)(trail)
		if op.IsStream {
			trail.isStream.Store(true)
		}
	}
	activity := t.client.Activity()
	defer activity.TrackPath(op.Kind, name, path, decided).End()
	if !trail.Open(activity) {
		handler()
		return
	}
	trail.SetOperation(op.Kind, op.Name)
	result := Result{Failed: true, Cause: outcome.Panic} // stays if the handler panics
	defer func() { trail.closeWith(result, &op) }()
	result = handler()
}

// Reattach returns the context for a handler whose middleware runs inside [Tracer.Handle]. The middleware may
// have replaced the context, begun a span, or read the caller's baggage. Reattach restores the trail, adds the
// decisions to the span, and updates the baggage. trail must not be nil.
func (t *Tracer) Reattach(ctx context.Context, trail *Trail) context.Context {
	t.annotateSpan(ctx, trail)
	trail.RecordTrace(ctx)
	ctx = renewBaggageMember(ctx, trail)
	if FromContext(ctx) != trail {
		return NewContext(ctx, trail)
	}
	return ctx
}

// closeWith ends a request. It decides for all adapters what a result means.
func (t *Trail) closeWith(r Result, op *Operation) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.hasEnded && t.activity != nil {
		t.hasClientLeft = r.IsCanceled || t.response.hasLostClient()
		r.Failed = r.Failed || t.hasFailed
		r.IsCanceled = r.IsCanceled && t.isRoot && !op.IsStream // elsewhere, the caller knows why it has left
		r.IsCut = r.IsCut && !r.Failed && !op.IsStream
		if r.IsCut {
			r.Failed, r.Code, r.Cause = true, "", outcome.Incomplete
		}
		t.countOutcome(&r, op.SentDecisions)
		t.countInLane(r.Failed)
	}
	t.end()
}
