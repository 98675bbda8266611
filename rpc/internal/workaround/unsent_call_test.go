package workaround

import (
	"context"
	"errors"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
)

// A call that was never sent is made once more. There is no second call in other cases, or if the
// cluster calls several instances.
func TestUnsentCallIsRetriedOnce(t *testing.T) {
	sent := errors.New("unavailable: unexpected EOF")
	for _, c := range []struct {
		name, cluster string
		errs          []error // of the attempts
		calls         int
		want          error
	}{
		{"given up", constant.ClusterKeyFailfast, []error{base.ErrDestroyedInvoker, nil}, 2, nil},
		{"nobody available", constant.ClusterKeyFailover, []error{errors.New(noProviderText + "."), nil}, 2, nil},
		{"nobody chosen", constant.ClusterKeyFailsafe, []error{errNoInstanceSelected, nil}, 2, nil},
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
			next := &instance{url: url, onInvoke: func(context.Context, base.Invocation) result.Result {
				calls++
				return &result.RPCResult{Err: c.errs[calls-1]}
			}}
			res := Invoke(t.Context(), next, invocation.NewRPCInvocation("Who", nil, nil))
			if calls != c.calls || !errors.Is(res.Error(), c.want) {
				t.Errorf("%s (sub %t): %d calls, %v; want %d, %v", c.name, sub, calls, res.Error(), c.calls, c.want)
			}
		}
	}
}
