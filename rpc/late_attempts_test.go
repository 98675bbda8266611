package rpc

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/cluster/directory/static"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// The cluster failback repeats a failed attempt. That changes neither the reply nor its headers after the call has
// returned.
func TestLateAttemptLeavesReplyAlone(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	url := common.NewURLWithOptions(common.WithParamsValue(constant.ClusterKey, constant.ClusterKeyFailback))
	for _, first := range []string{"first", failedAnswer} {
		for _, reply := range newReplies() {
			inv, header := invocationWithReply(reply)
			p.interceptor.Invoke(t.Context(), &instance{url, func(ctx context.Context, inv base.Invocation) result.Result {
				p.filter.Invoke(ctx, answeringInstance(url, first), inv)
				return &result.RPCResult{}
			}}, inv)
			p.filter.Invoke(t.Context(), answeringInstance(url, "late"), inv)
			if got := textOfReply(reply); got != first || header.Get("From") != first {
				t.Errorf("%T: got the reply %q with the header %q, want %q", reply, got, header.Get("From"), first)
			}
		}
	}
}

// The SDK relies on dubbo-go to give each parallel attempt its own attachments and its own reply.
func TestParallelAttemptsShareNothing(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	forking, err := extension.GetCluster(constant.ClusterKeyForking)
	if err != nil {
		t.Fatal(err)
	}
	for _, reply := range newReplies() {
		var together, ended sync.WaitGroup
		var list []base.Invoker
		hasReturned := make(chan struct{})
		for _, answer := range []string{"first", "late"} {
			together.Add(1)
			ended.Add(1)
			url := common.NewURLWithOptions(common.WithParamsValue(constant.ForksKey, "-1"), common.WithParamsValue(constant.TimeoutKey, "1h"))
			list = append(list, &instance{url, func(ctx context.Context, inv base.Invocation) result.Result {
				defer ended.Done()
				inv.SetAttachment("mine", answer)
				together.Done()
				together.Wait()
				if mine, _ := inv.GetAttachment("mine"); mine != answer {
					t.Errorf("the attempt %s has the attachment of %s", answer, mine)
				}
				if answer == "late" {
					<-hasReturned
				}
				return p.filter.Invoke(ctx, answeringInstance(url, answer), inv)
			}})
		}
		inv, header := invocationWithReply(reply)
		p.interceptor.Invoke(t.Context(), forking.Join(static.NewDirectory(list)), inv)
		close(hasReturned)
		ended.Wait()
		if got := textOfReply(reply); got != "first" || header.Get("From") != "first" {
			t.Errorf("%T: got the reply %q with the header %q, want the first answer", reply, got, header.Get("From"))
		}
	}
}

func newReplies() []any {
	return []any{new(string), new(wrapperspb.StringValue), dynamicpb.NewMessage(textField.ContainingMessage())}
}

func invocationWithReply(reply any) (base.Invocation, *http.Header) {
	inv, header := invocation.NewRPCInvocationWithOptions(invocation.WithReply(reply), invocation.WithParameterRawValues([]any{"x", reply})), new(http.Header)
	inv.SetAttribute(constant.ResponseHeaderKey, header)
	return inv, header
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
