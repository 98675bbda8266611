package workaround

import (
	"context"
	"errors"
	"testing"

	_ "dubbo.apache.org/dubbo-go/v3/cluster/cluster/failback"
	_ "dubbo.apache.org/dubbo-go/v3/cluster/cluster/failfast"
	_ "dubbo.apache.org/dubbo-go/v3/cluster/cluster/failover"
	_ "dubbo.apache.org/dubbo-go/v3/cluster/cluster/failsafe"
	"dubbo.apache.org/dubbo-go/v3/cluster/directory/static"
	_ "dubbo.apache.org/dubbo-go/v3/cluster/loadbalance/random"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
)

// A call that was never sent is made once more. There is no second call in other cases, or if the
// cluster calls several instances.
func TestUnsentCallIsRetriedOnce(t *testing.T) {
	sent := errors.New("unavailable: unexpected EOF")
	passedOn := errors.New("No provider is available because can't connect server")
	for _, c := range []struct {
		name, cluster string
		errs          []error // of the attempts
		calls         int
		want          error
	}{
		{"given up", constant.ClusterKeyFailfast, []error{base.ErrDestroyedInvoker, nil}, 2, nil},
		{"text of a peer", constant.ClusterKeyFailover, []error{passedOn, nil}, 1, passedOn},
		{"closed", constant.ClusterKeyFailover, []error{base.ErrClientClosed, nil}, 2, nil},
		{"given up twice", constant.ClusterKeyFailfast, []error{base.ErrDestroyedInvoker, base.ErrDestroyedInvoker, nil}, 2, base.ErrDestroyedInvoker},
		{"sent", constant.ClusterKeyFailfast, []error{sent, nil}, 1, sent},
		{"to all", constant.ClusterKeyBroadcast, []error{base.ErrDestroyedInvoker, nil}, 1, base.ErrDestroyedInvoker},
		{"to several", constant.ClusterKeyForking, []error{base.ErrDestroyedInvoker, nil}, 1, base.ErrDestroyedInvoker},
		{"well", constant.ClusterKeyFailfast, []error{nil}, 1, nil},
	} {
		for _, sub := range []bool{false, true} {
			url := common.NewURLWithOptions(common.WithParamsValue(constant.ClusterKey, c.cluster))
			if sub { // as in a registry's directory
				url = &common.URL{SubURL: url}
			}
			calls := 0
			next := &instance{url: url, onInvoke: func(ctx context.Context, inv base.Invocation) result.Result {
				return Attempt(ctx, &instance{url: url}, inv, func(context.Context, base.Invoker, base.Invocation) result.Result {
					calls++
					return &result.RPCResult{Err: c.errs[calls-1]}
				})
			}}
			res := Invoke(t.Context(), next, invocation.NewRPCInvocation("Who", nil, nil))
			if calls != c.calls || !errors.Is(res.Error(), c.want) {
				t.Errorf("%s (sub %t): %d calls, %v; want %d, %v", c.name, sub, calls, res.Error(), c.calls, c.want)
			}
		}
	}
}

// dyingInstance receives one attempt, and is given up during it.
type dyingInstance struct {
	base.BaseInvoker
	err              error // of the first attempt
	isStillAvailable bool  // a cluster selects it again
	hasReceived      bool
}

func (d *dyingInstance) IsAvailable() bool { return !d.hasReceived || d.isStillAvailable }

func (d *dyingInstance) Invoke(ctx context.Context, inv base.Invocation) result.Result {
	return Attempt(ctx, d, inv, func(context.Context, base.Invoker, base.Invocation) result.Result {
		if d.hasReceived {
			return &result.RPCResult{Err: base.ErrDestroyedInvoker}
		}
		d.hasReceived = true
		return &result.RPCResult{Err: d.err}
	})
}

// The last error of these calls looks unsent, but their first attempt has reached the provider.
func TestCallWithASentAttemptIsNotRepeated(t *testing.T) {
	factory, err := extension.GetCluster(constant.ClusterKeyFailover)
	if err != nil {
		t.Fatal(err)
	}
	url := common.NewURLWithOptions(common.WithPath("x.order"), common.WithParamsValue(constant.ClusterKey, constant.ClusterKeyFailover))
	closed := &dyingInstance{BaseInvoker: *base.NewBaseInvoker(url), hasReceived: true}
	errOfOtherCall := Invoke(t.Context(), closed, invocation.NewRPCInvocation("Audit", nil, nil)).Error()
	for _, first := range []error{errors.New("unexpected EOF"), errOfOtherCall} {
		for _, isStillAvailable := range []bool{false, true} {
			dying := &dyingInstance{BaseInvoker: *base.NewBaseInvoker(url), err: first, isStillAvailable: isStillAvailable}
			cluster := factory.Join(static.NewDirectory([]base.Invoker{dying}))
			calls := 0
			Invoke(t.Context(), &instance{url: url, onInvoke: func(ctx context.Context, inv base.Invocation) result.Result {
				calls++
				return cluster.Invoke(ctx, inv)
			}}, invocation.NewRPCInvocation("Pay", nil, nil))
			if calls != 1 {
				t.Errorf("after %q, selected again: %t: got %d calls, want 1", first, isStillAvailable, calls)
			}
		}
	}
}

// destroyedInstance is the only instance of a list. It was given up after the list was made.
type destroyedInstance struct{ base.BaseInvoker }

func (*destroyedInstance) IsAvailable() bool { return false }

// dubbo-go's clusters then select no instance.
func TestCallWhenOnlyInstanceWasDestroyed(t *testing.T) {
	for _, name := range []string{constant.ClusterKeyFailfast, constant.ClusterKeyFailsafe, constant.ClusterKeyFailback, constant.ClusterKeyFailover} {
		factory, err := extension.GetCluster(name)
		if err != nil {
			t.Fatal(err)
		}
		url := common.NewURLWithOptions(common.WithPath("x.order"), common.WithParamsValue(constant.ClusterKey, name))
		gone := &destroyedInstance{*base.NewBaseInvoker(url)}
		cluster := factory.Join(static.NewDirectory([]base.Invoker{gone}))
		calls := 0
		next := &instance{url: url, onInvoke: func(ctx context.Context, inv base.Invocation) result.Result {
			if calls++; calls == 1 {
				return cluster.Invoke(ctx, inv)
			}
			return &result.RPCResult{}
		}}
		res := Invoke(t.Context(), next, invocation.NewRPCInvocation("Who", nil, nil))
		if calls != 2 || res.Error() != nil {
			t.Errorf("%s: %d calls, %v; want a second one that is well", name, calls, res.Error())
		}
	}
}
