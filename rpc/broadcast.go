package rpc

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// A call with the cluster broadcast changes the state of all instances, such as their caches. It first goes to the colour
// of its request, which gives the result. A copy then goes to the other colour.

const (
	broadcastAttributeKey = "bluegreen.broadcast"
	// copyKey is the attachment of a copy. No user waits for its result, so the gate does not judge it.
	copyKey = "bluegreen-copy"
)

// broadcast is the state of one such call. Its cluster calls one instance at a time.
type broadcast struct {
	reached   map[string]bool // by address
	decisions string          // of the copy; "" before it
}

// beginBroadcast returns nil unless the reference has the cluster broadcast, and the call is no stream.
func beginBroadcast(next base.Invoker, inv base.Invocation) *broadcast {
	if workaround.ClusterOf(next.GetURL()) != constant.ClusterKeyBroadcast || inv.GetAttributeWithDefaultValue(constant.CallTypeKey, constant.CallUnary) != constant.CallUnary {
		return nil
	}
	b := &broadcast{reached: map[string]bool{}}
	inv.SetAttribute(broadcastAttributeKey, b)
	return b
}

func broadcastOf(inv base.Invocation) *broadcast {
	v, _ := inv.GetAttribute(broadcastAttributeKey)
	b, _ := v.(*broadcast)
	return b
}

// sendCopy calls the instances that the call has not reached, unless the other colour is drained or withdrawn.
func (b *broadcast) sendCopy(ctx context.Context, client *sdk.Client, c *route.Call, next base.Invoker, inv base.Invocation) {
	decided, _ := c.Decided()
	ch, other := client.Rules().Channel(decided.Channel), decided.Color.Other()
	if decided.Color == sdk.Neutral || decided.Refused || ch == nil || ch.DrainedColor() == other || ch.IsWithdrawn(other) {
		return
	}
	decisions := slices.Clone(c.Trail().Decisions())
	for i := range decisions {
		if decisions[i].Channel == ch.Name {
			decisions[i].Color, decisions[i].From = other, other
		}
	}
	b.decisions = string(tracing.Append(nil, c.Trail().Lane(), c.Trail().Seed(), decisions))
	inFlight := client.Activity().Counter(ch.Name)
	inFlight.Begin(other)
	defer inFlight.End(other)
	workaround.Invoke(ctx, next, copyInvocation(inv)) // [clientFilter.sendCopy] logs the error of each instance
}

// copyInvocation returns an invocation with a reply of its own, and without a [route.Call], so that it has all instances.
func copyInvocation(inv base.Invocation) base.Invocation {
	reply, raw := inv.Reply(), slices.Clone(inv.ParameterRawValues())
	if t := reflect.TypeOf(reply); t != nil && t.Kind() == reflect.Pointer {
		own := reflect.New(t.Elem()).Interface()
		if n := len(raw); n > 0 && reflect.TypeOf(raw[n-1]) == t && raw[n-1] == reply {
			raw[n-1] = own
		}
		reply = own
	}
	out := invocation.NewRPCInvocationWithOptions(invocation.WithMethodName(inv.MethodName()), invocation.WithArguments(inv.Arguments()),
		invocation.WithParameterTypes(inv.ParameterTypes()), invocation.WithParameterTypeNames(inv.ParameterTypeNames()),
		invocation.WithParameterValues(inv.ParameterValues()), invocation.WithParameterRawValues(raw), invocation.WithReply(reply),
		invocation.WithAttachments(maps.Clone(inv.Attachments())), invocation.WithAttachment(copyKey, "1"))
	for key, value := range inv.Attributes() {
		if key != callAttributeKey && key != constant.ResponseHeaderKey && key != constant.ResponseTrailerKey {
			out.SetAttribute(key, value)
		}
	}
	return out
}

// sendCopy makes one attempt of the copy of a broadcast, if the call itself has not reached the instance.
func (f *clientFilter) sendCopy(ctx context.Context, b *broadcast, invoker base.Invoker, inv base.Invocation) result.Result {
	url := invoker.GetURL()
	if b.reached[url.Location] {
		return &result.RPCResult{}
	}
	text := b.decisions
	if url.GetParam(registry.KeyMark, "") != "" {
		text += sdkCallerSuffix
	}
	inv.SetAttachment(tracing.Key, text)
	updateBaggage(inv, b.decisions, url.GetParam(registry.KeyService, "") == "")
	res := forward(ctx, invoker, inv)
	if res.Error() != nil {
		f.tracer.Client().Logger().WarnContext(ctx, "bluegreen: a broadcast call has failed on the other colour", "method", inv.MethodName(), "instance", url.Location, "error", res.Error())
	}
	return res
}
