package rpc

import (
	"strconv"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
)

// wrapReplyCallback ends the wait for the reply of an asynchronous call after the callback has returned.
// The callback's own work thus counts as part of the call.
func wrapReplyCallback(c *route.Call, inv base.Invocation) {
	asked, ok := inv.(*invocation.RPCInvocation)
	if !ok {
		return
	}
	deliver := replyCallbackOf(asked)
	if deliver == nil {
		return
	}
	asked.SetCallBack(func(reply common.CallbackResponse) {
		defer c.Replied()
		deliver(reply)
	})
}

// replyCallbackOf returns the function that receives the reply of an asynchronous call, or nil if the call
// has none.
func replyCallbackOf(inv *invocation.RPCInvocation) func(common.CallbackResponse) {
	f, _ := inv.CallBack().(func(common.CallbackResponse))
	return f
}

// isAsyncCall reports whether a successful attempt only sent the request, and a callback receives
// the reply later. This happens with the dubbo protocol only.
func isAsyncCall(url *common.URL, inv base.Invocation) bool {
	if url == nil || url.Protocol != constant.DubboProtocol {
		return false
	}
	if async, err := strconv.ParseBool(inv.GetAttachmentWithDefaultValue(constant.AsyncKey, "false")); err != nil || !async {
		return false
	}
	asked, ok := inv.(*invocation.RPCInvocation)
	return ok && replyCallbackOf(asked) != nil
}

// minReplyTimeout is the minimum of [replyTimeout].
const minReplyTimeout = 15 * time.Second

// replyTimeout returns how long an asynchronous call counts as in flight at most. dubbo-go v3.3.3
// does not report a reply that will never arrive, and delivers a reply that arrives after the
// timeout.
func replyTimeout(url *common.URL) time.Duration {
	return max(minReplyTimeout, url.GetParamDuration(constant.TimeoutKey, ""))
}
