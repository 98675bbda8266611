package registry

import (
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	// resubscribeAfterOutage stays short, because these attempts do not reach the server.
	resubscribeAfterOutage  = backoff.Policy{First: 2 * time.Second, Max: 2 * time.Second, Jitter: true}
	resubscribeAfterRefusal = backoff.Policy{First: time.Second, Max: 15 * time.Second, Jitter: true}
)

// deferSubscription keeps a subscription whose first attempt has failed, and repeats it in the background.
func (n *Naming) deferSubscription(param *vo.SubscribeParam, sub *subscriber, err error) {
	n.recordSubscribeFailure(param, sub, err)
	sub.saved = n.listForOutage(param.GroupName, param.ServiceName, param.Clusters)
	lacksList := sub.saved == nil && sub.pendingErr() != nil
	sub.blocksReadiness.Store(lacksList && refusal.IsRepeatable(err) && !n.mayBeEnabled())
	sub.beganWithoutList = lacksList && !refusal.IsRepeatable(err)
	if sub.saved != nil { // the last run had no instance of a service without a saved list, and has worked without it
		n.client.Process().Readiness.EndStart()
	}
	n.subs.add(param, sub)
	sub.listChanged.Notify()
	if lacksList {
		n.awaitProviders()
	}
	sub.deliverSavedList(n.client.Rules())
	n.retrySubscription(param, sub, 0)
	n.client.Recheck()
}

// recordSubscribeFailure stores the error of an attempt, and logs it if its cause is new. It reports whether
// the attempt before had succeeded, or there was none.
func (n *Naming) recordSubscribeFailure(param *vo.SubscribeParam, sub *subscriber, err error) (isFirst bool) {
	before := sub.failure.Swap(&err)
	log := n.log.With("service", param.ServiceName, "group", param.GroupName, "error", err)
	switch {
	case before != nil && refusal.CauseOf(*before) == refusal.CauseOf(err):
	case refusal.ClassOf(err) == refusal.Final:
		log.Error("bluegreen: Nacos refuses to list a service, so this process cannot call that service; check the login and give the Nacos user read permission")
	case refusal.IsRepeatable(err):
		log.Warn("bluegreen: the registry refuses the subscription for now; it will be retried")
	default:
		log.Warn("bluegreen: the registry is unreachable; the subscription will be retried")
	}
	return before == nil
}

// pendingErr returns why the registry has not confirmed the subscription yet. It returns nil after a final
// refusal, because no wait would end that. A rejected login is the exception: Nacos may have just started.
func (s *subscriber) pendingErr() error {
	if err := s.failure.Load(); err != nil && (refusal.ClassOf(*err) != refusal.Final || refusal.CauseOf(*err) == refusal.LoginRejected) {
		return *err
	}
	return nil
}

// retrySubscription repeats a subscription until the registry confirms it, or until it is no longer needed. It
// does so after a final refusal too, because an operator may grant the permission.
func (n *Naming) retrySubscription(param *vo.SubscribeParam, sub *subscriber, earlierRefusals int) {
	delay, refusals := resubscribeAfterOutage.Delay(0), 0
	if refusal.ClassOf(*sub.failure.Load()) != refusal.None {
		delay = resubscribeAfterRefusal.Delay(earlierRefusals)
		refusals = earlierRefusals + 1
	}
	time.AfterFunc(delay, func() {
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
			n.recordSubscribeFailure(param, sub, err)
			n.retrySubscription(param, sub, refusals)
		default:
			sub.blocksReadiness.Store(false)
			sub.failure.Store(nil)
		}
		n.client.Recheck()
	})
}

func (s *subscriptions) has(param *vo.SubscribeParam) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byParam[param] != nil
}

// pendingBlockers returns a blocker for each subscription that the registry has not confirmed.
func (s *subscriptions) pendingBlockers() (blockers []sdk.Blocker) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for param, sub := range s.byParam {
		if err := sub.pendingErr(); err != nil {
			blockers = append(blockers, wiretext.NotSubscribed.New(param.ServiceName))
			blockers = append(blockers, refusalBlockers(err)...)
		}
	}
	return message.SortedSet(blockers)
}
