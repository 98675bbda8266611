package rpc

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/encodable"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Causes of failures, in addition to panics, codes and classes of exceptions.
const (
	causePlainError = "error"
	causeRefused    = "refused"
	causeTimeout    = "deadline_exceeded" // the name of triple's code
)

// codeOfLimiters is the code with which dubbo-go's limiters refuse a call.
const codeOfLimiters = "unavailable"

// hasLimiter reports whether a service or one of its methods has a limit for its calls.
func hasLimiter(service *common.URL) (has bool) {
	service.RangeParams(func(key, value string) bool {
		has = value != "" && (key == constant.TPSLimiterKey || strings.HasSuffix(key, constant.ExecuteLimitKey))
		return !has
	})
	return has
}

// resultOf returns how a handler or a filter has ended. Every error is a failure. Only the errors of triple have
// a code.
func resultOf(res result.Result) tracing.Result {
	if res == nil || res.Error() == nil {
		return tracing.Result{}
	}
	err := res.Error()
	r := tracing.Result{Failed: true, Cause: causePlainError}
	coded, hasCode := errors.AsType[*triple.Error](err)
	if hasCode {
		r.Code = coded.Code().String()
	}
	switch exception, isException := errors.AsType[javaException](err); {
	case hasCode && coded.Code() != triple.CodeBizError: // dubbo-go gives that code to each error without one
		r.Cause = r.Code
	case isException:
		r.Cause = exception.JavaClassName()
	}
	return r
}

// resultOfAttempt returns how an attempt has ended for its caller.
func resultOfAttempt(ctx context.Context, res result.Result) tracing.Result {
	r := resultOf(res)
	if r.Failed && outcome.IsCanceled(ctx) { // the call may have failed before it was cancelled
		err := res.Error()
		r.IsCanceled = triple.CodeOf(err) == triple.CodeCanceled || errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx))
	}
	return r
}

// checkReply returns the error with which triple will refuse a protobuf reply. Other replies pass.
func checkReply(res result.Result) error {
	if res == nil {
		return nil
	}
	if response, ok := res.Result().(*triple.Response); ok && response != nil {
		return encodable.Check(response.Msg)
	}
	return encodable.Check(res.Result())
}

// javaException is an error that hessian2 sends with its class.
type javaException interface {
	error
	JavaClassName() string
}

// handlerResult says how a handler has ended. The zero value means that a filter has answered in its place.
type handlerResult struct {
	tracing.Result
	hasEnded bool
}

// callerState says whether a caller still waits for its answer.
type callerState int

const (
	callerWaits callerState = iota
	callerTimedOut
	callerCanceled
)

// stateOfCaller takes the context of a call, and the result of [deadlineOfDubboCall].
func stateOfCaller(ctx context.Context, deadline time.Time) callerState {
	switch {
	case outcome.HasTimedOut(ctx), !deadline.IsZero() && time.Now().After(deadline):
		return callerTimedOut
	case ctx.Err() != nil:
		return callerCanceled
	}
	return callerWaits
}

// deadlineOfDubboCall returns when the caller of a call that begins now gives up. The dubbo protocol sends the
// timeout only as an attachment. The result is zero without one, and for other protocols.
func deadlineOfDubboCall(url *common.URL, inv base.Invocation) time.Time {
	if url == nil || url.Protocol != constant.DubboProtocol {
		return time.Time{}
	}
	millis, err := strconv.ParseInt(inv.GetAttachmentWithDefaultValue(constant.TimeoutKey, "0"), 10, 32)
	if err != nil || millis <= 0 {
		return time.Time{}
	}
	return time.Now().Add(time.Duration(millis) * time.Millisecond)
}

// resultForCaller returns the result that the caller gets. res is what the first filter has returned.
func resultForCaller(res result.Result, handler handlerResult, caller callerState) tracing.Result {
	r := resultOf(res)
	isEmpty := res == nil || res.Result() == nil
	switch {
	case caller == callerTimedOut:
		r.Failed = true
		r.Cause = causeTimeout
	case r.Failed && handler.Cause == outcome.Panic: // a filter may have recovered
		r.Cause = outcome.Panic
	case r.Failed && caller == callerCanceled:
		r = tracing.Result{Code: outcome.Cancellation}
	case !r.Failed && !handler.hasEnded && isEmpty: // a filter has answered with neither a value nor an error
		r = tracing.Result{Failed: true, Cause: causeRefused}
	}
	if r.Failed && handler.Failed { // earlier versions count this failure too, under the handler's code
		r.Code = handler.Code
	}
	r.IsOuter = !handler.hasEnded || r.Failed != handler.Failed || r.Code != handler.Code
	return r
}
