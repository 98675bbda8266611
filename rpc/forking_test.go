package rpc

import (
	"context"
	"strconv"
	"sync"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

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
