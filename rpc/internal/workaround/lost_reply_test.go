package workaround

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
)

// heldInvoker ends one call for each value that it receives.
type heldInvoker struct {
	base.Invoker
	replies     chan result.Result
	isDestroyed atomic.Bool
}

func (h *heldInvoker) Invoke(context.Context, base.Invocation) result.Result { return <-h.replies }
func (h *heldInvoker) Destroy()                                              { h.isDestroyed.Store(true) }

func TestInvokerIsDestroyedAfterItsLastCall(t *testing.T) {
	for _, calls := range []int{0, 2} {
		synctest.Test(t, func(t *testing.T) {
			inner := &heldInvoker{replies: make(chan result.Result)}
			invoker := &drainingInvoker{Invoker: inner}
			for range calls {
				go invoker.Invoke(t.Context(), nil)
			}
			synctest.Wait()
			invoker.Destroy()
			for left := calls; left > 0; left-- {
				if inner.isDestroyed.Load() {
					t.Errorf("destroyed with %d in-flight calls", left)
				}
				inner.replies <- nil
				synctest.Wait()
			}
			if !inner.isDestroyed.Load() {
				t.Errorf("not destroyed after %d calls", calls)
			}
		})
	}
}
