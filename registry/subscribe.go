package registry

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// Subscribe subscribes to a service, and delivers the current list to the callback in addition to
// later pushes. The current list is necessary because nacos-sdk-go delivers none for a service to
// which the process is already subscribed. Frameworks read the instances first and subscribe
// afterwards. They would miss a push in between until the service changes again, which may take
// days. The callback is never called concurrently, and the last list it receives is the newest.
//
// If the server is unreachable or refuses, Subscribe returns success and subscribes later, so that a
// process can start during an outage. Until then, the callback gets the list that the process has saved
// before its restart, if that is at most an hour old.
//
// Two kinds of changes are delivered later, because callers often reconnect before providers do
// after an outage:
//
//   - An empty list is delivered only if it stays empty for some time while Nacos is available. Calls
//     to an instance that no longer exists fail, but so do calls without any instance.
//   - For some time after an outage, an instance that has not registered again stays in the
//     list, as long as it accepts connections.
//
// In a release, the last instances of a colour also stay for as long as their processes confirm that they
// serve and have lost Nacos. Package route avoids them while their calls fail.
func (n *Naming) Subscribe(param *vo.SubscribeParam) error {
	if param == nil || param.SubscribeCallback == nil {
		return n.INamingClient.Subscribe(param)
	}
	sub := &subscriber{naming: n, callback: param.SubscribeCallback, listChanged: n.saver.changed}
	// Modify param itself: Unsubscribe identifies a callback by its address in param.
	param.SubscribeCallback = sub.onPush
	err := n.subscribeAndDeliver(param, sub)
	if err == nil {
		n.retainSavedInstances(param, sub)
		n.subs.add(param, sub)
		sub.listChanged.Notify()
		return nil
	}
	if !n.isOutageOrRefusal(err) {
		return err
	}
	n.deferSubscription(param, sub, err)
	return nil
}

// isOutageOrRefusal reports whether a read has failed because of the registry, and not because of its arguments.
func (n *Naming) isOutageOrRefusal(err error) bool {
	return refusal.ClassOf(err) != refusal.None || n.isUnreachableError(err)
}

// Unsubscribe ends a subscription. param must be the value that was passed to Subscribe.
func (n *Naming) Unsubscribe(param *vo.SubscribeParam) error {
	n.subs.remove(param)
	return n.INamingClient.Unsubscribe(param)
}

// subscribeAndDeliver subscribes and delivers the current list.
func (n *Naming) subscribeAndDeliver(param *vo.SubscribeParam, sub *subscriber) error {
	if err := n.INamingClient.Subscribe(param); err != nil {
		return err
	}
	if n.deliverCurrentList(param, sub) > 0 {
		return nil
	}
	if isListingRefused(n.INamingClient, param.GroupName, param.ServiceName) {
		return refusal.ErrUnexplained
	}
	sub.expireSavedList()
	return nil
}

// deliverCurrentList delivers the current list if it is not empty, and returns its length.
func (n *Naming) deliverCurrentList(param *vo.SubscribeParam, sub *subscriber) int {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	// Read the list under the lock: a push with newer instances is then delivered after it.
	list, err := n.INamingClient.SelectAllInstances(vo.SelectAllInstancesParam{
		ServiceName: param.ServiceName, GroupName: param.GroupName, Clusters: param.Clusters,
	})
	if err == nil && len(list) > 0 {
		sub.deliverOrDelay(list, nil)
	}
	return len(list)
}

// SelectAllInstances returns the instances of a service, or the saved ones while the server is unreachable
// or refuses. The caller may modify the list.
func (n *Naming) SelectAllInstances(param vo.SelectAllInstancesParam) ([]model.Instance, error) {
	list, err := n.INamingClient.SelectAllInstances(param)
	if err != nil && n.isOutageOrRefusal(err) {
		if saved := n.listForOutage(param.GroupName, param.ServiceName, param.Clusters); saved != nil {
			return saved.usableInstances(n.client.Rules()), nil
		}
	}
	return cloneInstances(list), err
}

// cloneInstances returns a copy of a list with its metadata. nacos-sdk-go passes the same list to all
// subscribers, keeps it, and sorts it later. dubbo-go v3.3.3 deletes a key from the metadata of
// each instance that it receives, while other subscribers read them.
func cloneInstances(list []model.Instance) []model.Instance {
	list = slices.Clone(list)
	for i := range list {
		list[i].Metadata = maps.Clone(list[i].Metadata)
	}
	return list
}

// emptyListDelay is how long a service must have no instances before its subscribers receive an empty
// list. Clients of Nacos register again within a few seconds after an outage.
const emptyListDelay = 10 * time.Second

// subscriber is one callback with the lists that it has received.
type subscriber struct {
	naming           *Naming
	listChanged      wake.Signal // wakes the [listSaver]
	saved            *savedList  // stands in for the first list of the registry; may be nil
	beganWithoutList bool        // Nacos was unreachable or rejected the login at the first attempt, and no list was saved

	blocksReadiness atomic.Bool           // Nacos has refused the first attempt of a starting process, and has confirmed none since
	failure         atomic.Pointer[error] // of the last attempt to subscribe; nil: the registry has confirmed it
	hasProvider     atomic.Bool           // see [hasProviderFor]
	isUnsubscribed  atomic.Bool
	reachedColors   atomic.Pointer[reachedColors]

	mu                 sync.Mutex // locked while callback runs
	callback           func([]model.Instance, error)
	deliveredInstances []model.Instance // the last list including retained instances; callback gets a copy
	emptyListTimer     *time.Timer      // delivers an empty list when it expires; nil: there are instances

	pushedInstances []model.Instance // the last list without retained instances
	pushedDigest    []string         // its digest
	pushedAt        time.Time
	pushCount       int // number of the last list

	listedInstances   []model.Instance // the delivered instances that are not retained; they outlast an empty list for a time
	missing           []*missingInstance
	retentionDeadline time.Time // until which an outage explains missing instances
	reviewRound       int       // see [subscriber.startReviews]
}

func (s *subscriber) onPush(list []model.Instance, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deliverOrDelay(list, err)
}

// lastPush returns the number of lists so far and the digest of the last one.
func (s *subscriber) lastPush() (pushes int, known []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pushCount, s.pushedDigest
}

// deliverOrDelay delivers a list, immediately or later. The caller must hold s.mu.
func (s *subscriber) deliverOrDelay(list []model.Instance, err error) {
	if len(list) == 0 && err == nil && len(s.deliveredInstances) > 0 {
		if s.emptyListTimer == nil {
			s.emptyListTimer = time.AfterFunc(emptyListDelay, s.deliverEmptyList)
			s.trackMissing(nil)
			s.startReviews()
		}
		return
	}
	if s.emptyListTimer != nil {
		s.emptyListTimer.Stop()
		s.emptyListTimer = nil
	}
	if err != nil {
		s.callback(list, err)
		return
	}
	list = slices.Clone(list)
	lost := s.naming.instancesLostInOutage(previousList{s.deliveredInstances, s.retainedInstances(), s.pushedAt}, list)
	s.pushedAt = time.Now()
	s.acceptList(list, lost)
}

// acceptList delivers a list of the registry. lost has the missing instances that an outage explains. The caller must
// hold s.mu.
func (s *subscriber) acceptList(list, lost []model.Instance) {
	s.pushCount++
	s.listChanged.Notify()
	s.pushedInstances, s.listedInstances, s.pushedDigest = list, list, instanceListDigest(list)
	s.trackMissing(list)
	s.markLostInOutage(lost)
	s.applyRetention()
	s.startReviews()
	s.deliverList()
}

// deliverList delivers the last list together with the retained instances. The caller must hold s.mu.
func (s *subscriber) deliverList() {
	s.deliveredInstances = slices.Concat(s.listedInstances, s.retainedInstances())
	s.callback(cloneInstances(s.deliveredInstances), nil)
	s.hasProvider.Store(hasProviderFor(s.naming.id.Color, s.deliveredInstances))
}

func (s *subscriber) deliverEmptyList() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.emptyListTimer == nil {
		return // instances have arrived while this call waited for the lock
	}
	if left := emptyListDelay - s.naming.timeSinceOutage(); left > 0 { // Nacos has failed again before the providers were back
		s.emptyListTimer.Reset(left)
		return
	}
	s.emptyListTimer = nil
	s.acceptList(nil, nil)
}
