// Defect: in dubbo-go v3.3.2, all attempts of a call decode into the caller's reply. With the clusters
// forking and failback, an attempt can do so after the call has returned. The caller then reads an
// empty or half-written reply, without an error.
//
// Workaround: each attempt has a reply of its own. The caller gets a copy of the first one that
// succeeds before the call returns. TestLateAttemptLeavesReplyAlone of package rpc shows it.
//
// Obsolete when: these clusters give each attempt a reply of its own.

package workaround

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"sync"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// replyGuard decides which attempt may write to the reply of a call.
//
// It is part of the context, because dubbo-go's filter for generic calls drops the attributes of an
// invocation. A retry of the failback cluster can have the context of an earlier call. The guard of
// that call is closed, too.
type replyGuard struct {
	mu       sync.Mutex
	isClosed bool // an attempt has succeeded, or the call has returned
}

type replyGuardKey struct{}

// headerAttributes are the attributes that point to the caller's variables for the headers of a reply.
var headerAttributes = []string{constant.ResponseHeaderKey, constant.ResponseTrailerKey}

// guardReply returns the context for the attempts of a call. Call end before the call returns.
func guardReply(ctx context.Context) (guarded context.Context, end func()) {
	g := new(replyGuard)
	return context.WithValue(ctx, replyGuardKey{}, g), func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.isClosed = true
	}
}

// invokeWithOwnReply makes an attempt with own, which is a copy of the caller's invocation.
func invokeWithOwnReply(ctx context.Context, invoker base.Invoker, caller base.Invocation, own *invocation.RPCInvocation, invoke InvokeFunc) result.Result {
	g, isGuarded := ctx.Value(replyGuardKey{}).(*replyGuard)
	if !isGuarded || !awaitsReply(invoker, own) {
		return invoke(ctx, invoker, own)
	}
	replaceReply(own)
	res := invoke(ctx, invoker, own)

	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed {
		return res
	}
	for _, key := range headerAttributes { // a failed call has headers, too
		if to, from := headerOf(caller, key), headerOf(own, key); to != nil && from != nil {
			*to = *from
		}
	}
	if res.Error() == nil {
		copyReply(caller.Reply(), own.Reply())
		g.isClosed = true
	}
	return res
}

// awaitsReply reports whether an attempt fills a reply before it returns. Streams have none, and an
// asynchronous call gets it later.
func awaitsReply(invoker base.Invoker, inv base.Invocation) bool {
	isAsync, _ := strconv.ParseBool(inv.GetAttachmentWithDefaultValue(constant.AsyncKey, "false"))
	if isAsync && invoker.GetURL().Protocol == constant.DubboProtocol {
		return false
	}
	reply := reflect.ValueOf(inv.Reply())
	return reply.Kind() == reflect.Pointer && !reply.IsNil()
}

// replaceReply gives an invocation an empty reply and empty headers in place of the caller's.
func replaceReply(inv *invocation.RPCInvocation) {
	reply := newReplyLike(inv.Reply())
	if raw := slices.Clone(inv.ParameterRawValues()); len(raw) > 0 && raw[len(raw)-1] == inv.Reply() {
		raw[len(raw)-1] = reply // triple takes it from here
		invocation.WithParameterRawValues(raw)(inv)
	}
	inv.SetReply(reply)
	for _, key := range headerAttributes {
		if headerOf(inv, key) != nil {
			inv.SetAttribute(key, new(http.Header))
		}
	}
}

// newReplyLike returns an empty reply of the same type. It does not read the content of the reply,
// which the caller may be using already.
func newReplyLike(reply any) any {
	if message, ok := reply.(protoreflect.Message); ok { // a dynamic message needs its descriptor
		return message.New().Interface()
	}
	return reflect.New(reflect.TypeOf(reply).Elem()).Interface()
}

func copyReply(to, from any) {
	target, isMessage := to.(proto.Message)
	if source, ok := from.(proto.Message); ok && isMessage {
		proto.Reset(target)
		proto.Merge(target, source)
		return
	}
	reflect.ValueOf(to).Elem().Set(reflect.ValueOf(from).Elem())
}

func headerOf(inv base.Invocation, key string) *http.Header {
	value, _ := inv.GetAttribute(key)
	header, _ := value.(*http.Header)
	return header
}
