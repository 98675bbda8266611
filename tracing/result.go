package tracing

import (
	"cmp"
	"net/http"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// SetRoute names the route of an HTTP request for the gate health, in place of [http.Request.Pattern]. Names
// must come from a fixed set, such as "/orders/:id".
func (t *Trail) SetRoute(name string) {
	if name != "" {
		census.NameRoute()
	}
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.route = name
}

// Route returns the name of the request's route; "" if it has none yet.
func (t *Trail) Route() string {
	if t == nil {
		return ""
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.route
}

func (t *Trail) setRouteFromPattern(r *http.Request) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.route = cmp.Or(t.route, census.PatternOf(r))
}

// RecordOutcome records a business result of the request for the gate health. A name counts once for each
// request, and as not ok if any call says so. A process keeps 32 names, and ignores further ones and "".
func (t *Trail) RecordOutcome(name string, ok bool) {
	if t.addMark(outcome.Reported, name); !ok {
		t.addMark(outcome.Missed, name)
	}
}

// RecordCall records that the request has called a service, so that the gate health notices if the new code
// no longer does. The adapters call it. Call it yourself for other dependencies. A process keeps 80 names.
func (t *Trail) RecordCall(service string) { t.addMark(outcome.Called, service) }

// RecordSend is like [Trail.RecordCall] for a message to a topic. A process keeps 32 names.
func (t *Trail) RecordSend(topic string) { t.addMark(outcome.Sent, topic) }

func (t *Trail) addMark(kind outcome.MarkKind, name string) {
	if t == nil || name == "" {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.activity != nil {
		t.counters.outcomes.AddMark(&t.marks, outcome.Mark{Kind: kind, Name: name})
	}
}

// resultOfStatus returns the result of an HTTP response. status is 0 if the handler has written nothing.
func resultOfStatus(status int) Result {
	return Result{Failed: status >= http.StatusInternalServerError, Code: outcome.StatusCode(max(status, http.StatusOK))}
}
