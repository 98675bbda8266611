package registry

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// nacos-sdk-go v2.3.6 processes the response to a subscription and a push concurrently and without
// a lock. The older list can replace the newer one, and a caller then misses instances until the
// service changes again. The process therefore compares the lists of its subscribers with the
// registry: soon after the subscription, some time later, soon after an outage (which renews the
// subscriptions), and rarely after that.
const (
	secondVerifyDelay  = 30 * time.Second // after the first comparison
	idleVerifyInterval = 5 * time.Minute  // after the second one, and at most between two repairs
)

// subscription is a subscriber whose lists are compared with the registry.
type subscription struct {
	*subscriber
	param *vo.SubscribeParam

	// guarded by subscriptions.mu
	nextVerifyAt           time.Time // time of the next comparison
	matchCount             int       // comparisons without a difference
	lastMatchAt            time.Time // time of the last comparison without a difference
	hasUnconfirmedMismatch bool      // the last comparison found a difference, which may be due to a push in transit
	consecutiveRepairs     int       // in a row
}

// subscriptions holds the subscriptions of a process.
type subscriptions struct {
	wake wake.Signal // signals that a comparison is due earlier

	mu      sync.Mutex
	byParam map[*vo.SubscribeParam]*subscription
}

func (s *subscriptions) add(param *vo.SubscribeParam, sub *subscriber) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byParam == nil {
		s.byParam = map[*vo.SubscribeParam]*subscription{}
	}
	s.byParam[param] = &subscription{subscriber: sub, param: param, nextVerifyAt: earlyVerifyTime()}
	s.wake.Notify()
}

func (s *subscriptions) remove(param *vo.SubscribeParam) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sub := s.byParam[param]; sub != nil {
		sub.isUnsubscribed.Store(true)
	}
	delete(s.byParam, param)
}

// verifyAllSoon schedules early comparisons of all subscriptions.
func (s *subscriptions) verifyAllSoon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sub := range s.byParam {
		sub.nextVerifyAt, sub.matchCount, sub.consecutiveRepairs = earlyVerifyTime(), 0, 0
	}
	s.wake.Notify()
}

// dueForVerification returns the subscriptions that are due. If there are none, wait is the time until the next
// one.
func (s *subscriptions) dueForVerification() (due []*subscription, wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	wait = time.Hour
	for _, sub := range s.byParam {
		if left := time.Until(sub.nextVerifyAt); left > 0 {
			wait = min(wait, left)
		} else {
			due = append(due, sub)
		}
	}
	return due, wait
}

// forSameService returns all subscriptions to the same service as one. It returns none if one has ended.
func (s *subscriptions) forSameService(one *subscription) (all []*subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byParam[one.param] != one {
		return nil
	}
	for _, sub := range s.byParam {
		if sub.param.ServiceName == one.param.ServiceName && sub.param.GroupName == one.param.GroupName {
			all = append(all, sub)
		}
	}
	return all
}

// recordComparison stores the result of a comparison and reports whether a repair is necessary.
func (s *subscriptions) recordComparison(sub *subscription, differs bool) (repair bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !differs:
		sub.hasUnconfirmedMismatch, sub.consecutiveRepairs = false, 0
		sub.matchCount++
		sub.nextVerifyAt = time.Now().Add(idleVerifyInterval + sdk.RandomDelay(idleVerifyInterval))
		if sub.matchCount == 1 {
			sub.nextVerifyAt = time.Now().Add(secondVerifyDelay + sdk.RandomDelay(secondVerifyDelay))
		}
	case !sub.hasUnconfirmedMismatch:
		sub.hasUnconfirmedMismatch = true
		sub.nextVerifyAt = earlyVerifyTime()
	default:
		sub.hasUnconfirmedMismatch = false
		sub.consecutiveRepairs++
		sub.nextVerifyAt = earlyVerifyTime().Add(backoff.Policy{First: visibilityDelay, Max: idleVerifyInterval}.Delay(sub.consecutiveRepairs - 1))
		repair = true
	}
	return repair
}

// Compared counts the subscriptions to services for which match returns true. same is the number of
// those that were compared with the registry at the time since or later, and had the same list.
// open is the number of the others. If there is a [Reader], these are compared soon.
func (n *Naming) Compared(since time.Time, match func(service string) bool) (same, open int) {
	s := &n.subs
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sub := range s.byParam {
		switch {
		case !match(sub.param.ServiceName):
		case !sub.lastMatchAt.Before(since):
			same++
		default:
			open++
			if next := earlyVerifyTime(); next.Before(sub.nextVerifyAt) {
				sub.nextVerifyAt = next
				s.wake.Notify()
			}
		}
	}
	return same, open
}

func (s *subscriptions) recordMatch(sub *subscription, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sub.lastMatchAt = at
}

func (s *subscriptions) reschedule(sub *subscription, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sub.nextVerifyAt = at
}

func earlyVerifyTime() time.Time {
	return time.Now().Add(visibilityDelay + sdk.RandomDelay(visibilityDelay))
}

// verifyLoop runs the comparisons that are due until ctx ends. It closes its connection while none is
// due for a longer time.
func (n *Naming) verifyLoop(ctx context.Context) {
	reader := &registryReader{openDedicated: n.cfg.reader}
	defer reader.close()
	timer := time.NewTimer(time.Hour) // each wait resets it
	defer timer.Stop()
	for {
		due, wait := n.subs.dueForVerification()
		if len(due) == 0 {
			if wait > secondVerifyDelay {
				reader.close()
			}
			timer.Reset(wait)
			select {
			case <-ctx.Done():
				return
			case <-n.subs.wake:
			case <-timer.C:
			}
			continue
		}
		for _, sub := range due {
			if ctx.Err() != nil {
				return
			}
			n.verifySubscription(reader, sub)
		}
	}
}

// verifySubscription compares one subscription with the registry. It renews the subscription after two
// differences in a row without a push in between. It ignores an empty list from the registry,
// because a server that has just started has no instances yet.
func (n *Naming) verifySubscription(reader *registryReader, sub *subscription) {
	began := time.Now()
	pushes, reported := sub.lastPush()
	shown, err := reader.instances(sub.param.GroupName, sub.param.ServiceName)
	if err != nil {
		n.subs.reschedule(sub, time.Now().Add(secondVerifyDelay))
		return
	}
	if now, _ := sub.lastPush(); now != pushes {
		n.subs.reschedule(sub, earlyVerifyTime())
		return
	}
	shown = filterByClusters(shown, sub.param.Clusters)
	n.presenceHost.probe(shown)
	differs := !slices.Equal(instanceListDigest(shown), reported)
	if !differs {
		n.subs.recordMatch(sub, began)
	}
	if n.subs.recordComparison(sub, len(shown) > 0 && differs) {
		n.log.Warn("bluegreen: missed an instance update from the registry; subscribing again", "service", sub.param.ServiceName, "shown", len(shown), "known", len(reported))
		n.resubscribe(n.subs.forSameService(sub))
	}
}

// filterByClusters returns the instances that a subscription to the given clusters receives. Without
// clusters, these are all instances.
func filterByClusters(list []model.Instance, clusters []string) []model.Instance {
	if len(clusters) == 0 {
		return list
	}
	return slices.DeleteFunc(list, func(i model.Instance) bool { return !slices.Contains(clusters, i.ClusterName) })
}

// resubscribe renews all subscriptions to a service. The client discards its cached list only if no
// subscriber is left.
func (n *Naming) resubscribe(all []*subscription) {
	for _, sub := range all {
		_ = n.INamingClient.Unsubscribe(sub.param) // after an error the subscription is renewed anyway
	}
	for _, sub := range all {
		err := n.subscribeAndDeliver(sub.param, sub.subscriber)
		if err != nil && n.recordSubscribeFailure(sub.param, sub.subscriber, err) {
			n.retrySubscription(sub.param, sub.subscriber, 0)
			n.client.Recheck()
		}
		if len(n.subs.forSameService(sub)) == 0 { // ended in the meantime
			_ = n.INamingClient.Unsubscribe(sub.param)
		}
	}
}

// idMetadataKey is a metadata key that dubbo-go deletes from the instances of applications. Callers do not
// use it.
const idMetadataKey = "id"

// instanceListDigest returns the properties of the instances that callers depend on, in a fixed order.
func instanceListDigest(list []model.Instance) (out []string) {
	for _, i := range list {
		if i.Enable {
			metadata := maps.Clone(i.Metadata)
			delete(metadata, idMetadataKey)
			out = append(out, fmt.Sprint(i.Ip, i.Port, i.ClusterName, i.Healthy, i.Weight, metadata))
		}
	}
	slices.Sort(out)
	return out
}
