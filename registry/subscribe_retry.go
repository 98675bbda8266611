package registry

import (
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// minSubscribeRetryDelay is the least pause before another attempt to subscribe.
const minSubscribeRetryDelay = time.Second

// retrySubscription repeats a subscription until the registry answers, or until it is no longer needed.
func (n *Naming) retrySubscription(param *vo.SubscribeParam, sub *subscriber) {
	time.AfterFunc(minSubscribeRetryDelay+sdk.RandomDelay(minSubscribeRetryDelay), func() {
		n.mu.Lock()
		isClosed := n.closed
		n.mu.Unlock()
		if isClosed || !n.subs.has(param) {
			return
		}
		_ = n.INamingClient.Unsubscribe(param) // the client has kept the callback of the failed attempt
		err := n.subscribeAndDeliver(param, sub)
		switch {
		case !n.subs.has(param): // ended in the meantime
			_ = n.INamingClient.Unsubscribe(param)
		case err != nil:
			n.retrySubscription(param, sub)
		default:
			sub.isPending.Store(false)
			n.client.Recheck()
		}
	})
}

func (s *subscriptions) has(param *vo.SubscribeParam) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byParam[param] != nil
}

// pendingBlockers returns a blocker for each subscription that the registry has not confirmed.
func (s *subscriptions) pendingBlockers() (blockers []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for param, sub := range s.byParam {
		if sub.isPending.Load() {
			blockers = append(blockers, wiretext.Format(wiretext.NotSubscribed, param.ServiceName))
		}
	}
	slices.Sort(blockers)
	return blockers
}
