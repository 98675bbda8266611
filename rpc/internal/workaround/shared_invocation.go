// Defect: dubbo-go v3.3.2 gives the same invocation to all attempts that a forking cluster makes in
// parallel. Each attempt writes attachments while others read them, and this concurrent map access
// can end the process.
//
// Workaround: each attempt gets an invocation of its own.
// TestParallelAttemptsUseSeparateAttachments of package rpc shows
// it.
//
// Obsolete when: the forking cluster copies the invocation for each attempt.

package workaround

import (
	"maps"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
)

// InvocationForAttempt returns the invocation for one attempt at the instance with the URL: a copy if the
// cluster makes its attempts in parallel, otherwise the invocation itself. A parallel attempt must
// not write to the shared invocation.
func InvocationForAttempt(url *common.URL, inv base.Invocation) base.Invocation {
	if url == nil || url.GetParam(constant.ClusterKey, "") != constant.ClusterKeyForking {
		return inv
	}
	own := invocation.NewRPCInvocationWithOptions(
		invocation.WithMethodName(inv.MethodName()), invocation.WithParameterTypes(inv.ParameterTypes()), invocation.WithParameterTypeNames(inv.ParameterTypeNames()),
		invocation.WithParameterValues(inv.ParameterValues()), invocation.WithParameterRawValues(inv.ParameterRawValues()), invocation.WithArguments(inv.Arguments()),
		invocation.WithReply(inv.Reply()), invocation.WithInvoker(inv.Invoker()), invocation.WithAttachments(maps.Clone(inv.Attachments())))
	if shared, ok := inv.(*invocation.RPCInvocation); ok {
		own.SetCallBack(shared.CallBack())
	}
	for key, value := range inv.Attributes() {
		own.SetAttribute(key, value)
	}
	return own
}
