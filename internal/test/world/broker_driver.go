package world

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	handlersPerTopic = 4
	joinTime         = 200 * ms
)

// driver connects one subscriber of a process to the broker. It implements [mq.Driver], [mq.Describer], [mq.GroupCreator]
// and [mq.SettingsCopier].
type driver struct {
	broker    *broker
	process   *process
	baseGroup string
	topics    subscriptions
}

func (d driver) Describe() mq.Subscriber {
	s := mq.Subscriber{Group: d.baseGroup, Selectors: map[string]mq.Selector{}, CopiesSettings: true}
	for topic, selector := range d.topics {
		expression, isSQL := strings.CutPrefix(selector, "SQL ")
		s.Selectors[topic] = mq.Selector{Expression: expression, IsSQL: isSQL}
	}
	return s
}

// withGroup calls f under the lock of the broker.
func (d driver) withGroup(name string, f func(*consumerGroup)) error {
	d.broker.mu.Lock()
	defer d.broker.mu.Unlock()
	if d.broker.groups[name] == nil {
		return mq.ErrNoGroup
	}
	f(d.broker.groups[name])
	return nil
}

func (d driver) CreateGroups(ctx context.Context, _ []string, subs ...mq.Subscription) error {
	return brokerAdmin{broker: d.broker}.Prepare(ctx, subs...)
}

// CopySettings has nothing to copy, because the groups of the model have no settings.
func (driver) CopySettings(context.Context, ...mq.Subscription) error { return nil }

func (d driver) Backlog(_ context.Context, group string) (n int64, err error) {
	err = d.withGroup(group, func(g *consumerGroup) {
		for topic, q := range g.queues {
			if d.topics[topic] != "" {
				n += q.unconfirmed
			}
		}
	})
	return n, err
}

func (d driver) Members(_ context.Context, group string) (members []sdk.Caller, foreign int, err error) {
	err = d.withGroup(group, func(g *consumerGroup) {
		for _, m := range g.members {
			if m.connected.Err() == nil {
				members = append(members, m.process.Client().Identity().Caller())
			}
		}
	})
	return members, 0, err
}

func (d driver) Join(ctx context.Context, group string, judge mq.Judge) (mq.Member, error) {
	if !pause.For(ctx, joinTime) {
		return nil, ctx.Err()
	}
	m := &member{driver: d, group: group, Calls: mq.NewCalls(d.process.Client(), group, judge), session: newSession(d.process)}
	var handlers sync.WaitGroup
	err := d.withGroup(group, func(g *consumerGroup) {
		g.members = append(slices.DeleteFunc(g.members, func(m *member) bool { return m.connected.Err() != nil }), m)
		for topic := range d.topics {
			q := g.queueOf(topic)
			for range handlersPerTopic {
				handlers.Go(func() { m.fetch(q) })
			}
		}
	})
	if err != nil {
		m.disconnect()
		return nil, err
	}
	go func() { handlers.Wait(); m.disconnect() }()
	return m, nil
}

// member implements [mq.Member].
type member struct {
	driver
	*mq.Calls
	session
	group string
}

// session is the lifetime of a member.
type session struct {
	connected, fetching      context.Context
	disconnect, stopFetching context.CancelFunc
}

func newSession(p *process) (s session) {
	s.connected, s.disconnect = context.WithCancel(p.ctx)
	s.fetching, s.stopFetching = context.WithCancel(s.connected)
	return s
}

func (m *member) fetch(q *queue) {
	for m.fetching.Err() == nil {
		select {
		case <-m.fetching.Done():
		case msg := <-q.messages:
			m.consume(q, msg)
		}
	}
}

func (m *member) consume(q *queue, msg *message) {
	isOwn, err := m.Owns(m.fetching, msg.topic, msg.stamp)
	if err != nil || m.fetching.Err() != nil {
		q.messages <- msg
		return
	}
	if !isOwn || !m.topics.selects(msg) {
		withLock(&m.broker.mu, func() { q.unconfirmed-- })
		return
	}
	p := m.process
	cancelRedelivery := context.AfterFunc(m.connected, func() { q.messages <- msg })
	ctx, trail := p.receive(msg.stamp)
	delivery := mq.Delivery{Topic: msg.topic, Messages: 1, Decisions: msg.stamp.Text, StoredAt: p.world.appliedAt.Add(msg.sentAt), IsRetry: m.broker.recordDelivery(m, msg)}
	isHandled := m.Handle(ctx, trail, delivery, func(context.Context) bool { return p.handleMessage(msg.payload) })
	if cancelRedelivery() {
		m.broker.recordResult(m, q, msg, isHandled)
	}
}

// receive continues the request of a message, as an adapter does.
func (p *process) receive(s mq.Stamp) (context.Context, *tracing.Trail) {
	client := p.Client()
	return p.Tracer().ReceiveDirect(context.Background(), mq.ServingText(client.Rules(), client.Identity().Caller(), s.Text))
}

func (s session) Leave(ctx context.Context) error {
	defer s.disconnect()
	s.stopFetching()
	select {
	case <-s.connected.Done():
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
