package world

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	messagePercent  = 25 // of the calls of order
	maxBacklog      = 1 << 16
	maxDeliveries   = 3 // then a message is a dead letter
	redeliveryDelay = 10 * time.Second
	// lateSendDelay lets a colour that differs send messages after an abort has made it leave its groups.
	lateSendDelay = 500 * ms
)

// broker is a model of a message broker. order sends the messages, and the last service handles them.
// A group has one queue for each topic, which its members share.
type broker struct {
	world *world

	mu       sync.Mutex // also guards the messages and queues
	messages []*message
	sent     map[string]int64 // by topic
	groups   map[string]*consumerGroup
}

type message struct {
	topic, tag string
	sender     *program
	stamp      mq.Stamp
	payload    *payload // nil outside of a neighbourhood
	sentAt     time.Duration
	deliveries map[string]deliveries // by base group
}

// deliveries is the history of a message in one base group and its coloured groups.
type deliveries struct {
	owner  string // the group whose handler has got it
	count  int
	isDone bool // handled, or a dead letter
}

type consumerGroup struct {
	queues  map[string]*queue // by topic
	members []*member
}

type queue struct {
	messages    chan *message
	unconfirmed int64
}

func newBroker(w *world) workload {
	b := &broker{world: w, sent: map[string]int64{}, groups: map[string]*consumerGroup{}}
	for group := range w.programOf(newVersion).groups {
		b.groupNamed(group)
	}
	for group, topics := range w.programOf(oldVersion).groups {
		for topic := range topics {
			b.groupNamed(group).queueOf(topic)
		}
	}
	w.broker = b
	return b
}

// groupNamed returns a group, which it creates if necessary. It needs the lock.
func (b *broker) groupNamed(name string) *consumerGroup {
	if b.groups[name] == nil {
		b.groups[name] = &consumerGroup{queues: map[string]*queue{}}
	}
	return b.groups[name]
}

// queueOf returns the queue of a topic. A new one begins with the next message. It needs the lock.
func (g *consumerGroup) queueOf(topic string) *queue {
	if g.queues[topic] == nil {
		g.queues[topic] = &queue{messages: make(chan *message, maxBacklog)}
	}
	return g.queues[topic]
}

func (b *broker) planLines(string) string {
	switch {
	case changes[b.world.Differs].isUnmigrated:
		return "messages: {migrate: false}"
	case b.world.Ramp == shortestPlan:
		return ""
	}
	return "messages: {migrate: true}"
}

func (b *broker) start(p *process) error {
	isProducer, isConsumer := p.host.service == allServices[0], p.host.service == b.world.lastService()
	if !isProducer && !isConsumer {
		return nil
	}
	follower, code := mq.Follow(p.Client()), b.world.programOf(p.version)
	if isProducer {
		p.onCall = append(p.onCall, func(ctx context.Context) {
			if changes[b.world.Differs].work == "messages" {
				pause.For(p.ctx, lateSendDelay)
			} else if !b.world.random.happens(messagePercent) {
				return
			}
			for _, send := range code.sends {
				topic, tag, _ := strings.Cut(send, "/")
				m := &message{topic: topic, tag: tag, sender: code, stamp: p.stamp(ctx, follower, topic)}
				if b.world.Delay > 0 {
					time.AfterFunc(b.world.Delay, func() { b.send(m) })
				} else {
					b.send(m)
				}
			}
		})
	}
	if isConsumer {
		for group, topics := range code.groups {
			mq.Run(p.Client(), follower, group, sortedKeys(topics), driver{b, p, group, topics})
		}
	}
	return nil
}

// stamp does what an adapter does before it sends a message, and returns the stamp of that message.
func (p *process) stamp(ctx context.Context, follower *mq.Follower, topic string) mq.Stamp {
	trail := tracing.FromContext(ctx)
	trail.RecordSend(topic)
	census.Of(p.Client().Process()).Add(census.SentTopics, topic)
	return follower.History().Stamp(strings.Clone(trail.Text())) // a copy, so that the ledger holds no memory of the process
}

func (b *broker) send(m *message) {
	if m.stamp.Text == "" {
		m.stamp = mq.Stamp{}
	}
	m.sentAt = b.world.elapsed()
	m.deliveries = map[string]deliveries{}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages = append(b.messages, m)
	b.sent[m.topic]++
	for _, g := range b.groups {
		if q := g.queues[m.topic]; q != nil {
			q.unconfirmed++
			q.messages <- m
		}
	}
}

// recordDelivery checks that one group owns a message, and reports whether it has had the message before.
func (b *broker) recordDelivery(to *member, m *message) (isRetry bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := m.deliveries[to.baseGroup]
	if before.owner != "" && before.owner != to.group {
		b.world.judge.breaks(oneConsumer, "%s and %s have handled the message %+v", before.owner, to.group, m.stamp)
	}
	m.deliveries[to.baseGroup] = deliveries{owner: to.group, count: before.count + 1}
	return before.count > 0
}

// recordResult confirms a message, or delivers it again later.
func (b *broker) recordResult(to *member, q *queue, m *message, isHandled bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	d := m.deliveries[to.baseGroup]
	d.isDone = isHandled || d.count >= maxDeliveries
	m.deliveries[to.baseGroup] = d
	if d.isDone {
		q.unconfirmed--
	} else {
		time.AfterFunc(redeliveryDelay, func() { q.messages <- m })
	}
}

func (b *broker) oldestWait() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.messages {
		for group, topics := range m.sender.groups {
			if topics.selects(m) && !m.deliveries[group].isDone {
				return b.world.elapsed() - m.sentAt
			}
		}
	}
	return 0
}

// judgeEnd checks each message that both the code of its sender and the final code subscribe to.
func (b *broker) judgeEnd() {
	final := b.world.finalProgram()
	b.mu.Lock()
	defer b.mu.Unlock()
	for group, topics := range final.groups {
		for _, m := range b.messages {
			if topics.selects(m) && m.sender.groups[group].selects(m) && !m.deliveries[group].isDone {
				b.world.judge.breaks(oneConsumer, "%s has not handled the message %s/%s %+v, sent at %v", group, m.topic, m.tag, m.stamp, m.sentAt)
				return
			}
		}
	}
}
