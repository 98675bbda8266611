package bggrpc

import (
	"context"

	"google.golang.org/grpc/codes"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// resultOf returns how a handler or an interceptor has ended.
func resultOf(err error) tracing.Result {
	return tracing.Result{Failed: isServerError(err), Code: codeOf(err).String()}
}

// handlerResult says how a handler has ended. The zero value means that middleware has answered in its place.
type handlerResult struct {
	tracing.Result
	hasEnded bool
}

// resultForCaller returns the result that the caller gets. err is what the first interceptor has returned.
func resultForCaller(ctx context.Context, err error, handler handlerResult) tracing.Result {
	r := resultOf(err)
	if outcome.HasTimedOut(ctx) {
		r = tracing.Result{Failed: true, Code: codes.DeadlineExceeded.String()}
	}
	if r.Failed && handler.Failed { // earlier versions count this failure too, under the handler's code
		return handler.Result
	}
	r.IsOuter = !handler.hasEnded || r != handler.Result
	return r
}
