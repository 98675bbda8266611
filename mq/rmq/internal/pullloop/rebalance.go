package pullloop

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

const (
	minRouteInterval = time.Second // minimum interval between two reads of the routes
	recheckDelay     = time.Second // pause after a failed check
	// brokerRestartWindow is how long the routes are read more often after a broker has left them.
	brokerRestartWindow = 5 * time.Minute
)

// rebalancer is the state of rebalanceLoop. Only its goroutine uses it.
type rebalancer struct {
	*Loop
	routes             map[string]*remoting.Route // newest known route of each topic
	lastRouteRead      time.Time
	topicsWithoutRoute map[string]bool                 // topics whose last route could not be read
	absentBrokers      map[string]time.Time            // brokers that have left the routes, with the time since when
	listedMembers      map[string]map[string]bool      // members by broker
	missingMembers     map[string]map[string]time.Time // by broker: members that are no longer listed, with the time since when
}

// rebalanceLoop starts and stops readers according to the routes and the members, until the member leaves.
func (l *Loop) rebalanceLoop() {
	s := &rebalancer{
		Loop: l, routes: map[string]*remoting.Route{}, topicsWithoutRoute: map[string]bool{}, absentBrokers: map[string]time.Time{},
		listedMembers: map[string]map[string]bool{}, missingMembers: map[string]map[string]time.Time{},
	}
	next := time.NewTimer(l.config.Timings.RouteRefreshInterval)
	defer next.Stop()
	for {
		select {
		case <-l.wake:
		case <-next.C:
			l.needsRoutes.Store(true)
		case <-l.ctx.Done():
			// Later members do not know the missing ones, and would wait until their locks expire.
			ctx, cancel := context.WithTimeout(l.deadlineCtx, remoting.DefaultTimeout)
			s.unlockOrphanedQueues(ctx, 0)
			cancel()
			return // l.ctx also stops the readers
		}
		next.Reset(s.rebalanceOnce())
	}
}

// rebalanceOnce checks routes, members and queues once, and returns the time until the next check.
func (s *rebalancer) rebalanceOnce() time.Duration {
	again := s.config.Timings.RouteRefreshInterval
	if s.needsRoutes.Load() {
		if time.Since(s.lastRouteRead) < minRouteInterval {
			again = minRouteInterval
		} else if s.needsRoutes.Store(false); !s.refreshRoutes() {
			again = recheckDelay
			s.needsRoutes.Store(true)
		}
	}
	if s.removeUnusedBrokers() {
		again = min(again, 2*minRouteInterval)
	}
	members, err := s.readMembers()
	switch {
	case s.ctx.Err() != nil:
		return again
	case err != nil:
		s.config.Log.Debug("bluegreen: cannot read the members of a consumer group", "group", s.config.Group, "error", err)
		return recheckDelay
	case !slices.Contains(members, s.config.ClientID): // the next heartbeat registers it
		return recheckDelay
	}
	for _, topic := range slices.Sorted(maps.Keys(s.routes)) {
		s.assignQueues(s.routes[topic], members)
	}
	s.hasAssignedQueues.Store(len(s.routes) > 0)
	return min(again, s.unlockOrphanedQueues(s.ctx, s.config.Timings.MissingMemberGracePeriod))
}

// refreshRoutes reads the routes again and reports whether it got all of them. It keeps the previous route
// of a topic if the read fails.
func (s *rebalancer) refreshRoutes() (whole bool) {
	whole = true
	s.lastRouteRead = time.Now()
	for topic := range s.subs {
		r, err := s.config.LookupRoute(s.ctx, topic)
		if err != nil {
			whole = false
			if !s.topicsWithoutRoute[topic] && !strings.HasPrefix(topic, remoting.RetryPrefix) && s.ctx.Err() == nil {
				s.config.Log.Warn("bluegreen: cannot read the route of a topic; retrying", "group", s.config.Group, "topic", topic, "error", err)
			}
			s.topicsWithoutRoute[topic] = true
			continue
		}
		delete(s.topicsWithoutRoute, topic)
		s.routes[topic] = r
		for _, b := range ReadableBrokers(r, s.config.IsOrdered) {
			_, isBack := s.absentBrokers[b.Name]
			delete(s.absentBrokers, b.Name)
			s.addBroker(b, isBack)
			s.markSlave(b.Name, slices.Contains(r.Slaves, b))
		}
	}
	return whole
}

// removeUnusedBrokers stops using the brokers that are in no route and have no reader. It reports whether
// such a broker, or the master of a slave, may only be restarting.
func (s *rebalancer) removeUnusedBrokers() (mayReturn bool) {
	used := map[string]bool{}
	for _, r := range s.routes {
		mayReturn = mayReturn || len(r.Slaves) > 0
		for _, b := range ReadableBrokers(r, s.config.IsOrdered) {
			used[b.Name] = true
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for q := range s.readers {
		used[q.Broker] = true
	}
	for name, b := range s.brokers {
		if !used[name] && len(s.routes) > 0 {
			b.cancel()
			delete(s.brokers, name)
			delete(s.listedMembers, name)
			delete(s.missingMembers, name)
			s.absentBrokers[name] = time.Now()
		}
	}
	for _, since := range s.absentBrokers {
		mayReturn = mayReturn || time.Since(since) < brokerRestartWindow
	}
	return mayReturn
}

// readMembers returns the members that at least one broker lists.
func (s *rebalancer) readMembers() ([]string, error) {
	all, answered := map[string]bool{}, false
	var failed error
	for _, b := range s.connectedBrokers() {
		ids, err := s.cluster.MembersOnBroker(s.ctx, b, s.config.Group)
		if err != nil {
			failed = errors.Join(failed, err)
			s.disconnectOnTimeout(b, err)
			continue
		}
		answered = true
		now := map[string]bool{}
		for _, id := range ids {
			all[id], now[id] = true, true
		}
		if s.freesOrphanedLocks() {
			s.trackMembers(b.Name, now)
		}
	}
	if !answered {
		return nil, errors.Join(errors.New("no broker responded"), failed)
	}
	return slices.Sorted(maps.Keys(all)), nil
}

// trackMembers records the members that a broker no longer lists.
func (s *rebalancer) trackMembers(broker string, now map[string]bool) {
	gone := s.missingMembers[broker]
	if gone == nil {
		gone = map[string]time.Time{}
		s.missingMembers[broker] = gone
	}
	for id := range s.listedMembers[broker] {
		if _, known := gone[id]; !now[id] && !known && id != s.config.ClientID {
			gone[id] = time.Now()
		}
	}
	for id := range now {
		delete(gone, id)
	}
	s.listedMembers[broker] = now
}

// unlockOrphanedQueues unlocks the queues of members that have been missing for the grace period, on their behalf:
// a killed process did not unlock them. This frees locks under a client ID, as members of earlier
// releases hold them; see freeOrphanedLock for the others. It returns the time until the next check.
func (s *rebalancer) unlockOrphanedQueues(ctx context.Context, grace time.Duration) time.Duration {
	next := s.config.Timings.RouteRefreshInterval
	for broker, gone := range s.missingMembers {
		for id, since := range gone {
			if wait := max(s.timeUntilAcquireAllowed(broker), grace-time.Since(since)); wait > 0 {
				next = min(next, wait)
				continue
			}
			b, _ := s.broker(broker)
			if err := s.cluster.Unlock(ctx, b, s.config.Group, id, s.queuesOnBroker(broker)); err != nil {
				next = min(next, recheckDelay)
				continue
			}
			delete(gone, id)
		}
	}
	return next
}

func (s *rebalancer) queuesOnBroker(broker string) (all []remoting.Queue) {
	for _, r := range s.routes {
		for _, q := range r.Queues {
			if q.Broker == broker {
				all = append(all, q)
			}
		}
	}
	return all
}

// assignQueues starts readers for the queues of a topic that the member must read, and stops the others. A
// stopped reader gives up its queue itself, and wakes rebalanceLoop when it has ended.
func (s *rebalancer) assignQueues(r *remoting.Route, members []string) {
	queues := make([]*primitive.MessageQueue, 0, len(r.Queues))
	for _, q := range r.Queues {
		queues = append(queues, &primitive.MessageQueue{Topic: q.Topic, BrokerName: q.Broker, QueueId: q.ID})
	}
	ours := s.config.AllocateQueues(queues, members).roles()
	s.mu.Lock()
	defer s.mu.Unlock()
	for q, reader := range s.readers {
		if q.Topic == r.Topic {
			reader.setRole(ours[q])
		}
	}
	for q, role := range ours {
		if s.readers[q] == nil {
			x := newQueueReader(s.Loop, q, role)
			s.readers[q] = x
			go x.run()
		}
	}
}

// removeReader removes a reader that has given up its queue.
func (l *Loop) removeReader(x *queueReader) {
	l.mu.Lock()
	delete(l.readers, x.queue)
	l.mu.Unlock()
	l.wake.Notify()
}
