package rpc

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// instance is an invoker that responds at once.
type instance struct {
	url      *common.URL
	onInvoke func(ctx context.Context, inv base.Invocation) result.Result
}

func (i *instance) GetURL() *common.URL { return i.url }
func (i *instance) IsAvailable() bool   { return true }
func (i *instance) Destroy()            {}
func (i *instance) Invoke(ctx context.Context, inv base.Invocation) result.Result {
	return i.onInvoke(ctx, inv)
}

// providerChain runs the two filters of a service around a handler, one call at a time.
type providerChain struct {
	first   *providerFilter
	between instance // represents the other filters
	handler base.Invoker
}

func newProviderChain(tracer *tracing.Tracer) *providerChain {
	c := &providerChain{first: newProviderFilter(tracer, new(atomic.Int64))}
	last := &handlerFilter{tracer: tracer}
	c.between.onInvoke = func(ctx context.Context, inv base.Invocation) result.Result { return last.Invoke(ctx, c.handler, inv) }
	return c
}

func (c *providerChain) Invoke(ctx context.Context, handler base.Invoker, inv base.Invocation) result.Result {
	c.handler = handler
	c.between.url = handler.GetURL()
	return c.first.Invoke(ctx, &c.between, inv)
}

// callPath contains the adapter's parts in the order of a call, without dubbo-go around them.
type callPath struct {
	tracer         *tracing.Tracer
	interceptor    *interceptor
	router         *colorRouter
	filter         *clientFilter
	provider       *providerChain
	instances      []base.Invoker
	cluster        *instance // represents everything behind the interceptor: routing, balancing, filter
	sentAttachment string    // the attachment that was sent
}

func newCallPath(t testing.TB, id sdk.Identity, channels ...*sdk.Channel) *callPath {
	t.Helper()
	source, err := sdk.NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	return newCallPathFrom(t, id, source)
}

func newCallPathFrom(t testing.TB, id sdk.Identity, source sdk.Source) *callPath {
	t.Helper()
	client := sdktest.NewClient(t, id, source)
	if err := client.WaitLoaded(context.Background()); err != nil {
		t.Fatal(err)
	}
	tracer := tracing.New(client)
	p := &callPath{tracer: tracer, interceptor: &interceptor{tracer: tracer}, filter: &clientFilter{tracer: tracer}, provider: newProviderChain(tracer)}
	directory := common.NewURLWithOptions()
	directory.SubURL = common.NewURLWithOptions() // the URL of a registry's directory
	made, err := newRouterFactory(tracer).NewPriorityRouter(directory)
	if err != nil {
		t.Fatal(err)
	}
	p.router, _ = made.(*colorRouter)
	ok := &result.RPCResult{}
	for i := range 4 {
		url := common.NewURLWithOptions(
			common.WithParamsValue(registry.KeyService, "order"), common.WithParamsValue(registry.KeyColor, sdk.Colors[i%2].String()),
			common.WithIp("127.0.0.1"), common.WithPort(fmt.Sprint(2000+i)),
		)
		p.instances = append(p.instances, &instance{url: url, onInvoke: func(_ context.Context, inv base.Invocation) result.Result {
			p.sentAttachment, _ = inv.GetAttachment(tracing.Key)
			return ok
		}})
	}
	p.router.Notify(p.instances)
	p.cluster = &instance{url: common.NewURLWithOptions(), onInvoke: func(ctx context.Context, inv base.Invocation) result.Result {
		list := p.router.Route(p.instances, nil, inv)
		if len(list) == 0 {
			return &result.RPCResult{Err: fmt.Errorf("no provider available")}
		}
		return p.filter.Invoke(ctx, list[0], inv)
	}}
	return p
}

func newInvocation() base.Invocation {
	return invocation.NewRPCInvocationWithOptions(
		invocation.WithMethodName("Place"), invocation.WithAttachments(map[string]any{constant.TimeoutKey: "1s"}),
	)
}

func (p *callPath) call(ctx context.Context) result.Result {
	return p.interceptor.Invoke(ctx, p.cluster, newInvocation())
}

func checkoutChannel(whenEmpty sdk.WhenEmpty) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active, Services: []string{"order"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: whenEmpty,
	}
}

// callWithoutAdapter makes a call without the adapter, as a baseline for its cost. It uses the same invocation
// and list.
func (p *callPath) callWithoutAdapter(ctx context.Context) result.Result {
	inv := newInvocation()
	inv.SetAttribute("x", p) // dubbo-go's router chain sets one for every call
	return p.instances[0].Invoke(ctx, inv)
}

func TestAllocationsOfACall(t *testing.T) {
	for _, c := range []struct {
		name     string
		channels []*sdk.Channel
		trail    bool
		most     float64
	}{
		{"no channel active", nil, false, 0},
		{"in a request", []*sdk.Channel{checkoutChannel(sdk.UseOther)}, true, 1},
		{"as the root", []*sdk.Channel{checkoutChannel(sdk.UseOther)}, false, 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newCallPath(t, sdk.Identity{Service: "gateway"}, c.channels...)
			ctx := t.Context()
			if c.trail {
				var trail *tracing.Trail
				ctx, trail = p.tracer.Start(ctx, nil)
				trail.Open(p.tracer.Client().Activity())
				defer trail.Close()
			}
			p.call(ctx) // creates the counters, which are allocated at the first use
			bare := testing.AllocsPerRun(200, func() { p.callWithoutAdapter(ctx) })
			with := testing.AllocsPerRun(200, func() {
				inv := newInvocation()
				inv.SetAttribute("x", p)
				p.interceptor.Invoke(ctx, p.cluster, inv)
			})
			t.Logf("%v allocations with the adapter, %v without", with, bare)
			if with-bare > c.most {
				t.Errorf("the adapter adds %v allocations, want at most %v", with-bare, c.most)
			}
		})
	}
}

func TestProviderAllocatesNothingWhenIdle(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "order", Color: sdk.Blue})
	inv, ctx := newInvocation(), t.Context()
	if n := testing.AllocsPerRun(200, func() { p.provider.Invoke(ctx, p.instances[0], inv) }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

func TestCallCarriesDecisionsInAttachment(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(sdk.UseOther))
	ctx, trail := p.tracer.Start(t.Context(), nil)
	if res := p.call(ctx); res.Error() != nil {
		t.Fatal(res.Error())
	}
	if p.sentAttachment == "" || p.sentAttachment != trail.Text() {
		t.Errorf("attachment %q, trail %q", p.sentAttachment, trail.Text())
	}
}

func TestStaleAttachmentIsOverwritten(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(sdk.UseOther))
	ctx, trail := p.tracer.Start(t.Context(), nil)
	inv := newInvocation()
	inv.SetAttachment(tracing.Key, "#1~checkout:b:3~gone:g:1")
	p.interceptor.Invoke(ctx, p.cluster, inv)
	if p.sentAttachment != trail.Text() {
		t.Errorf("attachment %q, trail %q", p.sentAttachment, trail.Text())
	}
}

func TestAttachmentsAreUsedWhenContextIsLost(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(sdk.UseOther))
	for range 20 {
		inv := newInvocation()
		inv.SetAttachment(tracing.Key, "#1~checkout:g:7")
		p.interceptor.Invoke(t.Context(), p.cluster, inv)
		if p.sentAttachment != "#1~checkout:g:7" {
			t.Fatalf("the call went on with %q", p.sentAttachment)
		}
	}
}

func TestEmptyColorErrorNamesServiceAndColor(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(sdk.Fail))
	client := p.tracer.Client()
	for deadline := time.Now().Add(time.Minute); !client.Converged("checkout"); runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatal("timed out after 1m0s waiting until: converged, since there are no parts")
		}
	}
	p.router.Notify(p.instances[1:2]) // only a green one
	p.instances = p.instances[1:2]
	inv := newInvocation()
	inv.SetAttachment(tracing.Key, "#1~checkout:b:7")
	err := p.interceptor.Invoke(t.Context(), p.cluster, inv).Error()
	want := EmptyColorError{Service: "order", Channel: "checkout", Color: sdk.Blue, Revision: 7}
	if got, ok := errors.AsType[*EmptyColorError](err); !ok || *got != want {
		t.Errorf("got %v, want %v", err, &want)
	}
}

func TestCallAfterTheRequestIsCounted(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(sdk.UseOther))
	ctx, trail := p.tracer.Start(t.Context(), nil)
	trail.Open(p.tracer.Client().Activity())
	trail.Close()
	color := trail.Decisions()[0].Color
	counter := p.tracer.Client().Activity().Counter("checkout")
	during := int64(-1)
	inner := p.cluster.onInvoke
	p.cluster.onInvoke = func(ctx context.Context, inv base.Invocation) result.Result {
		during = counter.InFlight(color)
		return inner(ctx, inv)
	}
	p.call(ctx)
	if during != 1 || counter.InFlight(color) != 0 {
		t.Errorf("%d in flight during the call and %d after, want 1 and 0", during, counter.InFlight(color))
	}
}

// An older provider could not read the mark, and one without the SDK could pass it on.
func TestSDKCallerSuffixIsSentOnlyToSupportingProviders(t *testing.T) {
	p := newCallPath(t, sdk.Identity{Service: "gateway"}, checkoutChannel(sdk.UseOther))
	p.instances[0].GetURL().SetParam(registry.KeyMark, "1")
	const text = "#1~checkout:b:7"
	var got []string
	p.cluster.onInvoke = func(ctx context.Context, inv base.Invocation) (res result.Result) {
		for _, x := range p.router.Route(p.instances, nil, inv) { // as a retry
			res = p.filter.Invoke(ctx, x, inv)
			got = append(got, p.sentAttachment)
		}
		return res
	}
	inv := newInvocation()
	inv.SetAttachment(tracing.Key, text+sdkCallerSuffix) // copied from a request
	p.interceptor.Invoke(t.Context(), p.cluster, inv)
	if len(got) != 2 || got[0] != text+sdkCallerSuffix || got[1] != text {
		t.Errorf("got %q, want the text with the mark, then without it", got)
	}
}
