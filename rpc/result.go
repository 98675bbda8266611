package rpc

import (
	"errors"

	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// resultOf returns how a handler has ended. Every error is a failure. Only the errors of Triple have a code.
func resultOf(res result.Result) tracing.Result {
	if res == nil || res.Error() == nil {
		return tracing.Result{}
	}
	if coded, ok := errors.AsType[*triple.Error](res.Error()); ok {
		return tracing.Result{Failed: true, Code: coded.Code().String()}
	}
	return tracing.Result{Failed: true}
}
