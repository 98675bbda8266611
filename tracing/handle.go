package tracing

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Operation says what a request does.
type Operation struct {
	// Kind and Name are the arguments of [Trail.SetOperation].
	Kind, Name string
	// Path names this one request in a drain that waits for it. It may have any value. The default is Name.
	Path string
	// IsStream means that the request may never end. In a process outside the channel, a stream that
	// has run for 10 s continues on the other colour when its colour is drained.
	IsStream bool
}

// Result says how a request has ended.
type Result struct {
	Failed bool
	// Code is an HTTP status such as "404", or the name of an RPC code such as "NotFound". It must come from a
	// small, fixed set, and may be "". Without Failed, a code other than "OK" and 1xx to 3xx is a rejection.
	Code string
	// IsRetry marks a later attempt of a message. The gate health judges only the first one.
	IsRetry bool
}

// Handle runs the handler of a request, a message or a run of a job. All adapters use it. trail comes
// from [Tracer.Start] or [Tracer.Receive] and may be nil.
//
// The work counts as in flight until handler returns, even if a release begins later. Handle then
// counts the result. A panic counts as a failure and continues. If the trail is already open, the
// code that opened it counts the result. Handle does not allocate.
func (t *Tracer) Handle(trail *Trail, op Operation, handler func() Result) {
	var decided sdk.Decided
	if trail != nil {
		decided = (*trackedTrail)(trail)
		if op.IsStream {
			trail.isStream.Store(true)
		}
	}
	activity := t.client.Activity()
	defer activity.TrackDecided(op.Kind, cmp.Or(op.Path, op.Name), decided).End()
	if !trail.Open(activity) {
		handler()
		return
	}
	trail.SetOperation(op.Kind, op.Name)
	result := Result{Failed: true} // stays if the handler panics
	defer func() { trail.closeWith(result) }()
	result = handler()
}

// closeWith ends the request of a handler.
func (t *Trail) closeWith(result Result) {
	t.setResult(result)
	t.Close()
}
