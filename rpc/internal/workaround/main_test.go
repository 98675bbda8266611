package workaround

import (
	"context"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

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
