package rpc

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// The handler's own result keeps the code that earlier versions report for it.
func TestResultForCaller(t *testing.T) {
	plain := &result.RPCResult{Err: triple.NewError(triple.CodeBizError, errors.New("sold out"))}
	failed := handlerResult{Result: resultOf(plain), hasEnded: true}
	answered := handlerResult{hasEnded: true}
	for name, c := range map[string]struct {
		res     result.Result
		handler handlerResult
		caller  callerState
		want    tracing.Result
	}{
		"a method without a value":     {&result.RPCResult{}, answered, callerWaits, tracing.Result{}},
		"a filter has no result":       {nil, handlerResult{}, callerWaits, tracing.Result{Failed: true, Cause: "refused", IsOuter: true}},
		"a filter answers":             {&result.RPCResult{Rest: "cached"}, handlerResult{}, callerWaits, tracing.Result{IsOuter: true}},
		"a filter hides an error":      {&result.RPCResult{Rest: "default"}, failed, callerWaits, tracing.Result{IsOuter: true}},
		"a business error":             {plain, failed, callerWaits, tracing.Result{Failed: true, Code: "code_17", Cause: "error"}},
		"an error after the deadline":  {plain, failed, callerTimedOut, tracing.Result{Failed: true, Code: "code_17", Cause: "deadline_exceeded"}},
		"the caller ends a stream":     {plain, failed, callerCanceled, tracing.Result{Code: "Canceled", IsOuter: true}},
		"the stream ends with success": {&result.RPCResult{}, answered, callerCanceled, tracing.Result{}},
	} {
		if got := resultForCaller(c.res, c.handler, c.caller); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// A caller notices its deadline a moment before the provider, and cancels the call.
func TestCancellationNearTheDeadlineIsATimeout(t *testing.T) {
	for after, want := range map[time.Duration]callerState{time.Second: callerCanceled, 2990 * time.Millisecond: callerTimedOut, time.Minute: callerTimedOut} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			time.Sleep(after)
			cancel()
			if got := stateOfCaller(ctx, time.Time{}); got != want {
				t.Errorf("cancelled after %s: got state %d, want %d", after, got, want)
			}
		})
	}
}
