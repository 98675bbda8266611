package world

import (
	"context"
	"net/http"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
)

const (
	sharedTopic = "orders"

	// batchTime is how long a consumer needs for a message of a burst.
	batchTime = time.Second
)

// payload is the content of a message in a neighbourhood. A message of a burst has no request.
type payload struct {
	request  *request
	isPoison bool
}

// consumers is the workload of a neighbourhood: the messages of order, and the unchanged services that handle them.
type consumers struct{ world *world }

func newConsumers(w *world) workload {
	w.broker = &broker{world: w, sent: map[string]int64{}, groups: map[string]*consumerGroup{}}
	w.broker.groupNamed(sharedConsumer).queueOf(sharedTopic)
	w.feed = &feed{world: w}
	return consumers{w}
}

// planLines declares that a cache replaces most calls. Otherwise the gate asks about that.
func (c consumers) planLines(string) string {
	if c.world.Change != changeCache {
		return ""
	}
	return "gates: [{name: health, health: {expect: [" + changedService + " calls " + calleeService + "]}}]"
}

func (consumers) judgeEnd() {}

func (c consumers) start(p *process) error {
	switch p.host.service {
	case changedService:
		p.follower = mq.Follow(p.Client())
	case sharedConsumer:
		mq.Run(p.Client(), mq.Follow(p.Client()), sharedConsumer, []string{sharedTopic}, driver{c.world.broker, p, sharedConsumer, subscriptions{sharedTopic: "*"}})
	case orderedConsumer:
		mq.Run(p.Client(), mq.Follow(p.Client()), feedGroup, []string{feedTopic}, feedDriver{c.world.feed, p})
	}
	return nil
}

// sendToConsumers sends the two messages of a request. fault is the kind of the sender's bad code.
func (p *process) sendToConsumers(ctx context.Context, r *request, fault string) {
	w := p.world
	w.broker.send(&message{topic: sharedTopic, stamp: p.stamp(ctx, p.follower, sharedTopic), payload: &payload{r, fault == kindPoisons}})
	w.feed.sendToOneQueue(feedMessage{time.Now(), p.stamp(ctx, p.follower, feedTopic), &payload{r, fault == kindJams}})
}

// sendBatch gives both consumers so much work that they need the duration for it. Its producer has no SDK.
func (w *world) sendBatch(d time.Duration) {
	w.judge.hasSeenFault.Store(true) // the release may name that producer
	count := int(d / batchTime)
	for range count * handlersPerTopic * 2 * w.Processes {
		w.broker.send(&message{topic: sharedTopic, payload: &payload{}})
	}
	w.feed.sendToAllQueues(feedMessage{sentAt: time.Now(), payload: &payload{}}, count)
}

// handleMessage is the handler of all consumers. The payload is nil outside of a neighbourhood.
func (p *process) handleMessage(m *payload) bool {
	w := p.world
	switch {
	case p.work("message", nil) != http.StatusOK:
		return false
	case m == nil:
		return true
	case m.request == nil:
		return pause.For(p.ctx, batchTime)
	case m.isPoison:
		w.judge.onHarmOfNeighbor(m.request)
		return false
	case m.request.isTooHard && w.HardFor == p.host.service:
		return false
	}
	return !w.otherTeam.fails(p) && !w.random.happens(w.Errors)
}

// countBlockedMessages counts each request as harmed whose ordered message waits behind a poison message. No
// rollback frees such a queue, so the count ends with the beginning of an abort.
func (w *world) countBlockedMessages() {
	until := time.Now()
	withLock(&w.schedule.mu, func() {
		if at, isAborted := w.schedule.moments[string(record.Aborting)]; isAborted {
			until = w.appliedAt.Add(at)
		}
	})
	w.feed.mu.Lock()
	defer w.feed.mu.Unlock()
	for _, q := range w.feed.queues {
		isBlocked := false
		for _, m := range q.waiting {
			if isBlocked = isBlocked || m.payload.isPoison; isBlocked && m.payload.request != nil && m.sentAt.Before(until) {
				w.judge.onHarmOfNeighbor(m.payload.request)
			}
		}
	}
}
