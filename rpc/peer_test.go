package rpc

import (
	"context"
	"crypto/rand"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestShortURLIdentifiesTheSameInstance(t *testing.T) {
	url, err := common.NewURL("tri://127.0.0.1:2000/shop.Order?interface=shop.Order&group=g&version=2&timestamp=17&x=1&y=2")
	if err != nil {
		t.Fatal(err)
	}
	brief := peerOf(url).cachedShortURL(url)
	if brief.GetCacheInvokerMapKey() != url.GetCacheInvokerMapKey() || brief.ServiceKey() != url.ServiceKey() || brief.Location != url.Location {
		t.Errorf("dubbo-go would look for %s of %s at %s, want %s of %s at %s", brief.GetCacheInvokerMapKey(), brief.ServiceKey(), brief.Location,
			url.GetCacheInvokerMapKey(), url.ServiceKey(), url.Location)
	}
	restarted := url.Clone()
	restarted.DeleteAttribute(peerAttribute)
	restarted.SetParam(constant.TimestampKey, "18")
	if peerOf(restarted).cachedShortURL(restarted).String() == brief.String() {
		t.Error("an instance that was restarted at its address is taken for the one before")
	}
}

// dubbo-go's filter uses the URL to remember which instance is about to stop.
func TestShutdownFilterRecognizesInstanceByShortURL(t *testing.T) {
	next, known := extension.GetFilter(constant.GracefulShutdownConsumerFilterKey)
	if !known {
		t.Fatal("dubbo-go's shutdown filter is not linked")
	}
	p := newCallPath(t, sdk.Identity{Service: "gateway"})
	f, list := &clientFilter{tracer: p.tracer, next: next}, instancesWithWeights(100, 100)
	closing, _ := list[0].(*instance)
	closing.url.SetParam(constant.TimestampKey, rand.Text()) // dubbo-go's filter remembers the instances of earlier tests
	calls := 0
	closing.onInvoke = func(context.Context, base.Invocation) result.Result {
		calls++
		res := &result.RPCResult{}
		res.AddAttachment(constant.GracefulShutdownClosingKey, "true")
		return res
	}
	for range 3 {
		inv := newInvocation()
		f.OnResponse(t.Context(), f.Invoke(t.Context(), closing, inv), closing, inv)
	}
	if calls != 1 {
		t.Errorf("an instance that said it was about to stop was called %d times, want 1", calls)
	}
}
