// Defect: with the dubbo protocol, a caller of dubbo-go v3.3.3 closes its connection as soon as the instance
// leaves the registry. A provider leaves it at the beginning of its stop. So its in-flight calls lose their
// replies, and fail at their timeout.
//
// Workaround: the invoker is destroyed when its last synchronous call has ended.
// TestInvokerIsDestroyedAfterItsLastCall shows it.
//
// Obsolete when: DubboInvoker.Destroy waits for its calls.

package workaround

import (
	"context"
	"sync/atomic"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
)

// AwaitReplies wraps the protocol that creates the invoker of each instance. Its invokers of the dubbo protocol keep
// their connection until their calls have ended.
func AwaitReplies(p base.Protocol) base.Protocol { return drainingProtocol{p} }

type drainingProtocol struct{ base.Protocol }

// Refer implements base.Protocol.
func (p drainingProtocol) Refer(url *common.URL) base.Invoker {
	invoker := p.Protocol.Refer(url)
	if invoker == nil || url.Protocol != constant.DubboProtocol {
		return invoker
	}
	return &drainingInvoker{Invoker: invoker}
}

// drainingInvoker wraps an invoker of the dubbo protocol, which ignores a second call of Destroy.
type drainingInvoker struct {
	base.Invoker
	inFlight  atomic.Int64
	isRemoved atomic.Bool
}

// Invoke implements base.Invoker.
func (d *drainingInvoker) Invoke(ctx context.Context, inv base.Invocation) result.Result {
	d.inFlight.Add(1)
	defer func() {
		if d.inFlight.Add(-1) == 0 && d.isRemoved.Load() {
			go d.Invoker.Destroy() // the reply must not wait for the connection to close
		}
	}()
	return d.Invoker.Invoke(ctx, inv)
}

// Destroy closes the connection now, or after the in-flight calls.
func (d *drainingInvoker) Destroy() {
	d.isRemoved.Store(true)
	if d.inFlight.Load() == 0 {
		d.Invoker.Destroy()
	}
}
