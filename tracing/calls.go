package tracing

import (
	"context"
	"hash/maphash"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CallStart is the point in a request at which a call began. Adapters get it from [Trail.BeginCall].
type CallStart struct {
	began       callNumber
	lastFailed  callNumber // the call's own last attempt with an error; began if it has none
	wasCanceled bool       // the call never had a chance
}

// BeginCall returns the start of a call with the context ctx, for [Trail.EndAttempt]. It does not allocate.
func (t *Trail) BeginCall(ctx context.Context) CallStart {
	if t == nil {
		return CallStart{}
	}
	wasCanceled := ctx.Err() != nil
	t.mu.Lock()
	defer t.mu.Unlock()
	return CallStart{began: t.calls.ended, lastFailed: t.calls.ended, wasCanceled: wasCanceled}
}

// EndAttempt is like [Trail.CountAttempt], and also judges an attempt with [Result.IsCanceled]. Such an attempt counts
// against the service, which may hang. While the client of the request waits, there are two exceptions. The service has
// answered another attempt since start, as with hedged calls. Or another call has ended with an error, as in an errgroup.
// Nor does an attempt count if an HTTP client has left after the first bytes of its response.
func (t *Trail) EndAttempt(ctx context.Context, start *CallStart, d sdk.Decision, service string, result Result, err error) {
	if t == nil {
		return
	}
	if result.IsCanceled {
		t.countAttempt(ctx, d, service, result, err, t.blames(ctx, start, service))
		return
	}
	hasError := result.Failed || err != nil || outcome.ResultMark(result.Code, false).Kind != outcome.Answered
	t.mu.Lock()
	savedColor := t.calls.followFailure(start, service, d.Color, result.Failed)
	t.calls.add(start, service, hasError)
	t.mu.Unlock()
	t.CountAttempt(ctx, d, service, result, err)
	if savedColor == sdk.Neutral || t.isTester() {
		return
	}
	if counts := t.counters.outcomes.Channel(d.Channel); counts != nil {
		counts.CountSaved(outcome.Color(savedColor), service, uint32(t.seed))
	}
}

// blames reports whether a cancelled attempt counts against its service.
func (t *Trail) blames(ctx context.Context, start *CallStart, service string) bool {
	request, ok := lostcontext.Value(ctx, requestContextKey{}).(*trailContext)
	hasClientLeft := ok && &request.trail == t && request.Err() != nil
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.hasEnded { // the server has ended the context, whatever the client did
		hasClientLeft = t.hasClientLeft
	}
	switch {
	case start.wasCanceled:
		return false
	case hasClientLeft:
		return !t.response.isSending
	}
	return !t.calls.excuses(start, service)
}

// callNumber numbers the attempts of a request in the order of their ends. It wraps around.
type callNumber uint16

// callLog remembers how the last attempts of a request have ended, without an allocation.
type callLog struct {
	ended, lastError callNumber
	answers          [4]answer // of different services, the newest first
	failedService    uint16    // the hash for the last failed attempt
	failedColor      sdk.Color // of that attempt; neutral: there is none, or a retry has saved it
}

type answer struct {
	service uint16 // a hash
	number  callNumber
}

var serviceSeed = maphash.MakeSeed()

func hashService(name string) uint16 { return uint16(maphash.String(serviceSeed, name)) }

// followFailure returns the colour of a failed attempt that this one has saved, or [sdk.Neutral]. An attempt saves one
// of its own call, or one in the same service that had ended before its call began. Call it before [callLog.add].
func (l *callLog) followFailure(start *CallStart, service string, color sdk.Color, hasFailed bool) (saved sdk.Color) {
	if hasFailed {
		l.failedService, l.failedColor = hashService(service), color
		return sdk.Neutral
	}
	if l.failedColor == sdk.Neutral || l.failedService != hashService(service) {
		return sdk.Neutral
	}
	if isConcurrent := l.ended-l.lastError < l.ended-start.lastFailed; isConcurrent {
		return sdk.Neutral
	}
	saved, l.failedColor = l.failedColor, sdk.Neutral
	return saved
}

func (l *callLog) add(start *CallStart, service string, hasError bool) {
	l.ended++
	if hasError {
		l.lastError, start.lastFailed = l.ended, l.ended // its own error does not excuse the retry of a call
		return
	}
	newest := answer{hashService(service), l.ended}
	replaced := slices.IndexFunc(l.answers[:], func(a answer) bool { return a.service == newest.service })
	if replaced < 0 {
		replaced = len(l.answers) - 1
	}
	copy(l.answers[1:], l.answers[:replaced])
	l.answers[0] = newest
}

// excuses reports whether the service has answered since a call began, or another call has had an error.
func (l *callLog) excuses(start *CallStart, service string) bool {
	isAfter := func(n, since callNumber) bool { return l.ended-n < l.ended-since }
	hash := hashService(service)
	return isAfter(l.lastError, start.lastFailed) ||
		slices.ContainsFunc(l.answers[:], func(a answer) bool { return a.service == hash && isAfter(a.number, start.began) })
}
