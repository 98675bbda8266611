package workaround

import (
	"context"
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

// destroyedInstance is the only instance of a list. It was given up after the list was made.
type destroyedInstance struct{ base.BaseInvoker }

func (*destroyedInstance) IsAvailable() bool { return false }

// dubbo-go's clusters then select no instance, and most of them call a nil invoker.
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

// Panics from other code are not suppressed.
func TestOtherPanicsAreNotRecovered(t *testing.T) {
	var nobody base.Invoker
	for name, do := range map[string]func(context.Context, base.Invocation) result.Result{
		"nil":   func(ctx context.Context, inv base.Invocation) result.Result { return nobody.Invoke(ctx, inv) },
		"value": func(context.Context, base.Invocation) result.Result { panic("no") },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("the panic is gone")
				}
			}()
			Invoke(t.Context(), &instance{url: &common.URL{}, onInvoke: do}, invocation.NewRPCInvocation("Who", nil, nil))
		})
	}
}
