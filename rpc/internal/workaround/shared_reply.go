// Defect: in dubbo-go v3.3.3, all attempts of a call decode into the caller's reply. The cluster failback repeats a
// failed attempt after the call has returned, and so writes to a reply that the caller is using.
//
// Workaround: each repeated attempt has a reply of its own. TestLateAttemptLeavesReplyAlone of package rpc shows it.
//
// Obsolete when: that cluster gives each repeated attempt a reply of its own.

package workaround

import (
	"context"
	"net/http"
	"reflect"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// InvokeFunc makes one attempt of a call.
type InvokeFunc func(context.Context, base.Invoker, base.Invocation) result.Result

// returnedAttribute marks the invocation of a call that has returned, and that its cluster may repeat.
const returnedAttribute = "bluegreen.returned"

// recordReturn sets [returnedAttribute]. The cluster failback returns an error only if it has made no attempt.
func recordReturn(reference *common.URL, inv base.Invocation, res result.Result) {
	if res != nil && res.Error() == nil && ClusterOf(reference) == constant.ClusterKeyFailback {
		inv.SetAttribute(returnedAttribute, true)
	}
}

// Attempt makes one attempt with invoke. If the call has returned, the attempt gets a copy of the invocation.
func Attempt(ctx context.Context, invoker base.Invoker, inv base.Invocation, invoke InvokeFunc) result.Result {
	if _, hasReturned := inv.GetAttribute(returnedAttribute); hasReturned {
		inv = withOwnReply(inv)
	}
	res := invoke(ctx, invoker, inv)
	recordAttempt(inv, res)
	return res
}

// withOwnReply returns a copy of an invocation, with an empty reply and empty headers in place of the caller's.
func withOwnReply(inv base.Invocation) base.Invocation {
	shared, ok := inv.(*invocation.RPCInvocation)
	if reply := reflect.ValueOf(inv.Reply()); !ok || reply.Kind() != reflect.Pointer || reply.IsNil() {
		return inv
	}
	own := shared.Clone()
	own.SetReply(newReplyLike(inv.Reply()))
	if raw := own.ParameterRawValues(); len(raw) > 0 && raw[len(raw)-1] == inv.Reply() {
		raw[len(raw)-1] = own.Reply() // triple takes it from here
	}
	for _, key := range []string{constant.ResponseHeaderKey, constant.ResponseTrailerKey} {
		if _, isWanted := own.GetAttribute(key); isWanted {
			own.SetAttribute(key, new(http.Header))
		}
	}
	return own
}

// newReplyLike returns an empty reply of the same type. It does not read the content of the reply,
// which the caller may be using already.
func newReplyLike(reply any) any {
	if message, ok := reply.(protoreflect.Message); ok { // a dynamic message needs its descriptor
		return message.New().Interface()
	}
	return reflect.New(reflect.TypeOf(reply).Elem()).Interface()
}
