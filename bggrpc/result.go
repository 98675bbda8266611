package bggrpc

import (
	"context"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// resultOf returns how a handler or an interceptor has ended.
func resultOf(err error) tracing.Result {
	return tracing.Result{Failed: isServerError(err), Code: codeOf(err).String()}
}

// resultOfAttempt returns how an attempt has ended for its caller. A stream may be cancelled at any time.
func (c *call) resultOfAttempt(err error) tracing.Result {
	r := resultOf(err)
	switch {
	case err == nil, c.isStream:
	case codeOf(err) == codes.Canceled:
		r.IsCanceled = outcome.IsCanceled(c)
	case isTooLarge(err):
		r.Failed, r.IsCut = true, true
	}
	return r
}

// isTooLarge reports whether grpc-go has refused a message for its size. Only the text tells that from a service's own
// limit, such as a quota.
func isTooLarge(err error) bool {
	return codeOf(err) == codes.ResourceExhausted && strings.Contains(err.Error(), " larger than max")
}

// handlerResult says how a handler has ended. The zero value means that middleware has answered in its place.
type handlerResult struct {
	tracing.Result
	hasEnded bool
}

// resultForCaller returns the result that the caller gets. err is what the first interceptor has returned.
func resultForCaller(ctx context.Context, err error, handler handlerResult) tracing.Result {
	r := resultOf(err)
	hasTimedOut := outcome.HasTimedOut(ctx)
	if hasTimedOut {
		r = tracing.Result{Failed: true, Code: codes.DeadlineExceeded.String()}
	}
	if r.Failed && handler.Failed { // earlier versions count this failure too, under the handler's code
		r = handler.Result
	} else {
		r.IsOuter = !handler.hasEnded || r != handler.Result
	}
	r.IsCanceled = !hasTimedOut && ctx.Err() != nil
	return r
}
