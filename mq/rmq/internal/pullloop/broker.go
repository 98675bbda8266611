package pullloop

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// Pauses between two attempts to reach a broker. The longest one is well below Timings.BrokerRecoveryPeriod.
const (
	reconnectDelay    = 200 * time.Millisecond
	maxReconnectDelay = time.Second
)

// broker is the loop's state of a broker at one address.
type broker struct {
	remoting.Broker

	ctx              context.Context // ends when the loop no longer uses the broker
	cancel           context.CancelFunc
	disconnectSignal wake.Signal // the connection was lost

	// Guarded by the loop's mu.
	isDisconnected      bool      // no heartbeat was answered since the connection was lost; initially true
	isSlave             bool      // the master is down
	wasConnected        bool      // the broker was reachable before
	disconnectCount     int       // number of lost connections
	earliestAcquireTime time.Time // before this time, queues that other members may hold must not be taken
}

// addBroker starts to use a broker, or its new address. isBack means that the loop has used it before.
func (l *Loop) addBroker(now remoting.Broker, isBack bool) {
	l.cluster.AddBrokers([]remoting.Broker{now})
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.brokers[now.Name]
	if known != nil {
		if known.Addr == now.Addr {
			return
		}
		known.cancel()
		l.markLocksUncertain(now.Name)
	}
	b := &broker{Broker: now, isDisconnected: true, wasConnected: isBack || known != nil, disconnectSignal: wake.NewSignal()}
	b.ctx, b.cancel = context.WithCancel(l.brokersCtx)
	l.brokers[b.Name] = b
	l.brokerLoops.Go(func() { l.maintainBroker(b) })
}

// maintainBroker maintains the membership and the locks at a broker, and unregisters the member at the end.
// No heartbeat follows that request: the broker would list the member for two more minutes.
func (l *Loop) maintainBroker(b *broker) {
	beat, renew := time.NewTicker(l.config.Timings.HeartbeatInterval), time.NewTicker(l.config.Timings.LockRenewInterval)
	defer beat.Stop()
	defer renew.Stop()
	unlist := l.registeredCtx.Done()
	for failures := 0; ; {
		var again <-chan time.Time
		beats, renewals, broken := beat.C, renew.C, b.disconnectSignal
		if b.ctx.Err() != nil || l.ensureConnected(b) {
			failures = 0
		} else {
			failures++
			again = time.After(min(time.Duration(failures)*reconnectDelay, maxReconnectDelay))
			beats, renewals, broken = nil, nil, nil
		}
		select {
		case <-b.ctx.Done():
			if unlist != nil {
				l.unregister(b)
			}
			return
		case <-unlist:
			unlist = nil
			l.unregister(b)
		case <-beats:
			l.sendHeartbeat(b)
		case <-renewals:
			if err := l.renewLocks(b); err != nil && b.ctx.Err() == nil {
				l.config.Log.Warn("bluegreen: cannot renew the queue locks at a broker", "group", l.config.Group, "broker", b.Name, "error", err)
				l.disconnectOnTimeout(b.Broker, err)
			}
		case <-again:
		case <-broken:
		}
	}
}

// unregister ends the membership at a broker. If it fails, the end of the connection has the same
// effect.
func (l *Loop) unregister(b *broker) {
	l.mu.Lock()
	lost := b.isDisconnected
	l.mu.Unlock()
	if !lost {
		_ = l.cluster.Unregister(l.requestsCtx, b.Broker, l.config.ClientID, l.config.Group)
	}
}

// sendHeartbeat sends a heartbeat, unless the member has unregistered. It returns false if the broker did
// not answer.
func (l *Loop) sendHeartbeat(b *broker) bool {
	if l.registeredCtx.Err() != nil {
		return true
	}
	h := remoting.Heartbeat{
		ClientID: l.config.ClientID, Group: l.config.Group, ConsumeFromWhere: string(l.config.StartPosition.Kind), Broadcasting: l.config.LocalOffsets != nil,
	}
	for _, s := range l.config.Subscriptions {
		h.Subscriptions = append(h.Subscriptions, s.wire)
	}
	err := l.cluster.SendHeartbeat(l.requestsCtx, b.Broker, h)
	if err != nil && l.brokersCtx.Err() == nil {
		l.config.Log.Debug("bluegreen: a heartbeat failed", "group", l.config.Group, "error", err)
		l.disconnectOnTimeout(b.Broker, err)
		l.needsRoutes.Store(true)
		l.wake.Notify()
	}
	return err == nil
}

// ensureConnected registers the member again and renews its locks if the connection to the broker was lost.
// It returns false if the broker is still unreachable.
func (l *Loop) ensureConnected(b *broker) bool {
	l.mu.Lock()
	lost, losses := b.isDisconnected, b.disconnectCount
	l.mu.Unlock()
	if !lost {
		return true
	}
	if losses > 0 && !l.isResponsive(b) || !l.sendHeartbeat(b) || !l.markConnected(b, losses) {
		return false
	}
	if l.renewLocks(b) != nil {
		l.markDisconnected(b.Addr)
		return false
	}
	l.wake.Notify()
	return true
}

// isResponsive reports whether a broker answers a request without an effect. A frozen broker processes a heartbeat
// after its connection has been closed. It then lists the member for two minutes, even after a leave, and no
// member reads the queues of that entry.
func (l *Loop) isResponsive(b *broker) bool {
	_, err := l.cluster.MembersOnBroker(b.ctx, b.Broker, l.config.Group)
	if err == nil || remoting.IsRefusal(err) {
		return true
	}
	l.needsRoutes.Store(true)
	l.wake.Notify()
	return false
}

// markConnected records that a broker lists the member again. A broker that was unreachable may have lost
// its locks, so the member takes no new queues until all members had time to renew theirs. It
// returns false if the connection was lost again in the meantime.
func (l *Loop) markConnected(b *broker, losses int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b.disconnectCount != losses {
		return false
	}
	if b.wasConnected && l.config.UsesQueueLocks {
		b.earliestAcquireTime = time.Now().Add(l.config.Timings.BrokerRecoveryPeriod)
	}
	b.isDisconnected, b.wasConnected = false, true
	return true
}

// markDisconnected is called when a connection was lost. The state of the locks is then unknown until the
// broker is asked.
func (l *Loop) markDisconnected(addr string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.brokers {
		if b.Addr == addr {
			b.isDisconnected = true
			b.disconnectCount++
			l.markLocksUncertain(b.Name)
			b.disconnectSignal.Notify()
		}
	}
}

// disconnectOnTimeout treats a broker that does not answer like one whose connection was lost, so that
// requests for other brokers do not wait for it.
func (l *Loop) disconnectOnTimeout(b remoting.Broker, err error) {
	if errors.Is(err, context.DeadlineExceeded) {
		l.markDisconnected(b.Addr)
	}
}

// markLocksUncertain records that a broker may have lost its locks. The caller holds l.mu.
func (l *Loop) markLocksUncertain(name string) {
	now := time.Now()
	for q, x := range l.readers {
		if q.Broker == name {
			x.markLockUncertain(now)
		}
	}
}

// renewLocks renews the locks that the member holds at a broker.
func (l *Loop) renewLocks(b *broker) error {
	if !l.config.UsesQueueLocks {
		return nil
	}
	held := map[remoting.Queue]*queueReader{}
	var queues []remoting.Queue
	for _, x := range l.copyReaders() {
		if x.queue.Broker != b.Name {
			continue
		}
		x.lockMu.Lock()
		defer x.lockMu.Unlock()
		if !x.isLockReleased && x.isLocked() {
			held[x.queue] = x
			queues = append(queues, x.queue)
		}
	}
	if len(queues) == 0 {
		return nil
	}
	asked := time.Now()
	still, err := l.cluster.Lock(b.ctx, b.Broker, l.config.Group, l.lockID, queues)
	if err != nil {
		return err
	}
	for _, q := range still {
		if x := held[q]; x != nil {
			x.markLockGranted(asked)
			delete(held, q)
		}
	}
	for _, x := range held {
		x.markLockDenied()
	}
	return nil
}

// broker returns the current address of a broker, and whether the member is connected to it.
func (l *Loop) broker(name string) (b remoting.Broker, isConnected bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b := l.brokers[name]; b != nil {
		return b.Broker, !b.isDisconnected
	}
	return remoting.Broker{Name: name}, false
}

// connectedBrokers returns the connected brokers.
func (l *Loop) connectedBrokers() (all []remoting.Broker) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.brokers {
		if !b.isDisconnected {
			all = append(all, b.Broker)
		}
	}
	return all
}

// timeUntilAcquireAllowed returns the time for which the member must not take queues of a broker that other members
// may hold.
func (l *Loop) timeUntilAcquireAllowed(name string) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.brokers[name]
	if b == nil || b.isDisconnected {
		return 50 * time.Millisecond
	}
	return time.Until(b.earliestAcquireTime)
}
