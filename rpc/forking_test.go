package rpc

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Parallel attempts write to separate attachments.
func TestParallelAttemptsUseSeparateAttachments(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	url := common.NewURLWithOptions(common.WithIp("10.0.0.1"), common.WithParamsValue(constant.ClusterKey, constant.ClusterKeyForking))
	shared := invocation.NewRPCInvocationWithOptions(invocation.WithMethodName("Who"), invocation.WithArguments([]any{"x"}), invocation.WithAttachment("of", "all"))
	shared.SetAttribute(constant.CallTypeKey, constant.CallUnary)
	const attempts = 8
	var wg, together sync.WaitGroup
	together.Add(attempts)
	for i := range attempts {
		one := &instance{url, func(_ context.Context, inv base.Invocation) result.Result {
			inv.SetAttachment("mine", strconv.Itoa(i))
			together.Done()
			together.Wait()
			mine, _ := inv.GetAttachment("mine")
			all, _ := inv.GetAttachment("of")
			kind, _ := inv.GetAttribute(constant.CallTypeKey)
			if mine != strconv.Itoa(i) || all != "all" || kind != constant.CallUnary || inv.MethodName() != "Who" || inv.Arguments()[0] != "x" {
				t.Errorf("attempt %d has %v, %v, %s%v", i, inv.Attachments(), inv.Attributes(), inv.MethodName(), inv.Arguments())
			}
			return &result.RPCResult{}
		}}
		wg.Go(func() { p.filter.Invoke(t.Context(), one, shared) })
	}
	wg.Wait()
	if _, there := shared.GetAttachment("mine"); there {
		t.Errorf("the attempts have written to what they share: %v", shared.Attachments())
	}
}

// The caller keeps the first successful reply. No attempt changes the reply or its headers after the
// call has returned.
func TestLateAttemptLeavesReplyAlone(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	for _, c := range []struct {
		name, cluster         string
		answers               []string // before the call returns
		wantReply, wantHeader string
	}{
		{"one answer", constant.ClusterKeyForking, []string{"first"}, "first", "first"},
		{"two answers", constant.ClusterKeyForking, []string{"first", "second"}, "first", "first"},
		{"failure, then answer", constant.ClusterKeyForking, []string{failedAnswer, "second"}, "second", "second"},
		{"timeout", constant.ClusterKeyForking, nil, "", ""},
		{"no retry", constant.ClusterKeyFailback, []string{"first"}, "first", "first"},
		{"retry", constant.ClusterKeyFailback, []string{failedAnswer}, "", failedAnswer},
	} {
		for _, reply := range []any{new(string), new(wrapperspb.StringValue), dynamicpb.NewMessage(textField.ContainingMessage())} {
			var header http.Header
			inv := invocation.NewRPCInvocationWithOptions(invocation.WithReply(reply), invocation.WithParameterRawValues([]any{"x", reply}))
			inv.SetAttribute(constant.ResponseHeaderKey, &header)
			url := common.NewURLWithOptions(common.WithParamsValue(constant.ClusterKey, c.cluster))
			var attempt func(answer string)
			p.interceptor.Invoke(t.Context(), &instance{url, func(ctx context.Context, inv base.Invocation) result.Result {
				attempt = func(answer string) { p.filter.Invoke(ctx, answeringInstance(url, answer), inv) }
				for _, answer := range c.answers {
					attempt(answer)
				}
				return &result.RPCResult{}
			}}, inv)
			attempt("late")
			if got := textOfReply(reply); got != c.wantReply || header.Get("From") != c.wantHeader {
				t.Errorf("%s, %T: reply %q with header %q, want %q with %q", c.name, reply, got, header.Get("From"), c.wantReply, c.wantHeader)
			}
		}
	}
}

// failedAnswer makes an attempt fail after it has written to its reply.
const failedAnswer = "failed"

var textField = new(wrapperspb.StringValue).ProtoReflect().Descriptor().Fields().ByName("value")

// answeringInstance writes its answer to the places to which dubbo-go's protocols write.
func answeringInstance(url *common.URL, answer string) base.Invoker {
	return &instance{url, func(_ context.Context, inv base.Invocation) result.Result {
		for _, reply := range []any{inv.Reply(), inv.ParameterRawValues()[1], inv.Attributes()[constant.ResponseHeaderKey]} {
			switch reply := reply.(type) {
			case *string:
				*reply = answer
			case proto.Message:
				reply.ProtoReflect().Set(textField, protoreflect.ValueOfString(answer))
			case *http.Header:
				*reply = http.Header{"From": {answer}}
			}
		}
		if answer == failedAnswer {
			return &result.RPCResult{Err: errors.New("unexpected EOF")}
		}
		return &result.RPCResult{}
	}}
}

func textOfReply(reply any) (text string) {
	switch reply := reply.(type) {
	case *string:
		text = *reply
	case proto.Message:
		text = reply.ProtoReflect().Get(textField).String()
	}
	return text
}
