package pullloop

import (
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// revivePause is the pause between two attempts to reach a broker after its connection was lost.
const revivePause = 200 * time.Millisecond

// maintainMembership maintains the membership and the locks until all queues are given up.
func (l *Loop) maintainMembership() {
	beat, renew := time.NewTicker(l.config.Times.Beat), time.NewTicker(l.config.Times.Renew)
	defer beat.Stop()
	defer renew.Stop()
	again := time.NewTimer(0)
	defer again.Stop()
	for {
		select {
		case <-l.life.Done():
			return
		case <-beat.C:
			l.each(func(b *broker) bool { return !b.lost }, func(b remoting.Broker) { l.beat(b) })
		case <-renew.C:
			l.each(func(b *broker) bool { return !b.lost }, l.renew)
		case <-again.C:
		case <-l.broken:
		}
		if l.revive() {
			again.Reset(revivePause)
		}
	}
}

// each calls do concurrently for all brokers that meant selects, and waits for the calls.
func (l *Loop) each(meant func(*broker) bool, do func(remoting.Broker)) {
	var wg sync.WaitGroup
	l.mu.Lock()
	for _, b := range l.brokers {
		if meant(b) {
			now := b.Broker
			wg.Go(func() { do(now) })
		}
	}
	l.mu.Unlock()
	wg.Wait()
}

// beat sends a heartbeat and reports whether the broker answered it.
func (l *Loop) beat(b remoting.Broker) bool {
	h := remoting.Heartbeat{ClientID: l.config.ClientID, Group: l.config.Group, FromWhere: string(l.config.From.Where)}
	for _, s := range l.config.Subscriptions {
		h.Subscriptions = append(h.Subscriptions, s.wire)
	}
	err := l.cluster.Beat(l.life, b, h)
	if err != nil && l.life.Err() == nil {
		l.config.Log.Debug("bluegreen: a heartbeat failed", "group", l.config.Group, "error", err)
		l.reroute.Store(true)
	}
	return err == nil
}

// revive reconnects to the brokers whose connection was lost, and renews the locks of their queues.
// It reports whether brokers are still unreachable.
func (l *Loop) revive() (left bool) {
	l.each(func(b *broker) bool { return b.lost }, func(b remoting.Broker) {
		losses := l.lossesOf(b)
		if !l.beat(b) || !l.found(b, losses) {
			return
		}
		l.renew(b)
		poke(l.wake)
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.brokers {
		left = left || b.lost
	}
	return left
}

// found records that a broker lists the member again. A broker that was unreachable may have lost
// its locks, so the member takes no new queues until all members had time to renew theirs. found
// returns false if the connection was lost again in the meantime.
func (l *Loop) found(b remoting.Broker, losses int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.brokers[b.Name]
	if now == nil || now.Addr != b.Addr || now.losses != losses {
		return false
	}
	if now.was {
		now.takes = time.Now().Add(l.config.Times.Settle)
	}
	now.lost, now.was = false, true
	return true
}

func (l *Loop) lossesOf(b remoting.Broker) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.brokers[b.Name].losses
}

// renew renews the locks that the member holds at a broker.
func (l *Loop) renew(b remoting.Broker) {
	held := map[remoting.Queue]*line{}
	var queues []remoting.Queue
	for _, x := range l.linesNow() {
		if x.queue.Broker != b.Name {
			continue
		}
		x.renewing.Lock()
		defer x.renewing.Unlock()
		if !x.released && x.isHeld() {
			held[x.queue] = x
			queues = append(queues, x.queue)
		}
	}
	if len(queues) == 0 {
		return
	}
	asked := time.Now()
	still, err := l.cluster.Lock(l.life, b, l.config.Group, l.config.ClientID, queues)
	if err != nil {
		if l.life.Err() == nil {
			l.config.Log.Warn("bluegreen: the locks of queues are not renewed", "group", l.config.Group, "broker", b.Name, "error", err)
		}
		return
	}
	for _, q := range still {
		if x := held[q]; x != nil {
			x.grant(asked)
			delete(held, q)
		}
	}
	for _, x := range held {
		x.deny()
	}
}
