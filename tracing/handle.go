package tracing

import "cmp"

// Operation says what a request does.
type Operation struct {
	// Kind and Name are the arguments of [Trail.SetOperation].
	Kind, Name string
	// Path names this one request in a drain that waits for it. It may have any value. The default is Name.
	Path string
}

// Result says how a request has ended.
type Result struct {
	Failed bool
}

// Handle runs the handler of a request, a message or a run of a job. All adapters use it. trail comes
// from [Tracer.Start] or [Tracer.Receive] and may be nil.
//
// The work counts as in flight until handler returns, even if a release begins later. Handle then
// counts the result. A panic counts as a failure and continues. If the trail is already open, the
// code that opened it counts the result. Handle does not allocate.
func (t *Tracer) Handle(trail *Trail, op Operation, handler func() Result) {
	activity := t.client.Activity()
	defer activity.Track(op.Kind, cmp.Or(op.Path, op.Name)).End()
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
	if result.Failed {
		t.Fail()
	}
	t.Close()
}
