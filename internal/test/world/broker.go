package world

import (
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	topic     = "orders"
	baseGroup = "billing"

	messagePercent  = 25 // of the calls of order
	maxBacklog      = 1 << 16
	maxDeliveries   = 3 // then a message is a dead letter
	redeliveryDelay = 10 * time.Second
)

// broker is a model of a message broker with one topic. order sends the messages, and the last service
// handles them. Each group has one queue, which its members share.
type broker struct {
	world *world

	mu       sync.Mutex // also guards the messages and groups
	messages []*message
	groups   map[string]*consumerGroup
}

type message struct {
	stamp      mq.Stamp
	sentAt     time.Duration
	owner      string // the group whose handler has got it
	deliveries int
	isDone     bool // handled, or a dead letter
}

type consumerGroup struct {
	name        string
	queue       chan *message
	unconfirmed int64
	members     []*member
}

func newBroker(w *world) workload {
	b := &broker{world: w, groups: map[string]*consumerGroup{}}
	b.createGroup(baseGroup)
	return b
}

func (b *broker) createGroup(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.groups[name] == nil {
		b.groups[name] = &consumerGroup{name: name, queue: make(chan *message, maxBacklog)}
	}
}

func (*broker) planLines(string) string { return "messages: {migrate: true}" }

func (b *broker) start(p *process) error {
	isProducer, isConsumer := p.host.service == allServices[0], p.host.service == b.world.lastService()
	if !isProducer && !isConsumer {
		return nil
	}
	follower := mq.Follow(p.Client())
	if isProducer {
		p.onCall = append(p.onCall, func(ctx context.Context) {
			if b.world.random.happens(messagePercent) {
				trail := tracing.FromContext(ctx)
				trail.RecordSend(topic)
				b.send(follower.History().Stamp(trail.Text()))
			}
		})
	}
	if isConsumer {
		mq.Run(p.Client(), follower, baseGroup, []string{topic}, driver{b, p})
	}
	return nil
}

func (b *broker) send(stamp mq.Stamp) {
	if stamp.Text == "" {
		stamp = mq.Stamp{}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	m := &message{stamp: stamp, sentAt: b.world.elapsed()}
	b.messages = append(b.messages, m)
	for _, g := range b.groups {
		g.unconfirmed++
		g.queue <- m
	}
}

// recordDelivery checks that one group owns a message, and reports whether it has had the message before.
func (b *broker) recordDelivery(g *consumerGroup, m *message) (isRetry bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if m.owner != "" && m.owner != g.name {
		b.world.judge.breaks(oneConsumer, "%s and %s have handled the message %+v", m.owner, g.name, m.stamp)
	}
	m.owner = g.name
	m.deliveries++
	return m.deliveries > 1
}

// recordResult confirms a message, or delivers it again later.
func (b *broker) recordResult(g *consumerGroup, m *message, isHandled bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if m.isDone = isHandled || m.deliveries >= maxDeliveries; m.isDone {
		g.unconfirmed--
	} else {
		time.AfterFunc(redeliveryDelay, func() { g.queue <- m })
	}
}

func (b *broker) judgeEnd() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.messages {
		if !m.isDone {
			b.world.judge.breaks(oneConsumer, "no group has handled the message %+v, sent at %v", m.stamp, m.sentAt)
			return
		}
	}
}
