package world

import (
	"context"
	"net/http"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	handlersPerMember = 4
	joinTime          = 200 * ms
)

// driver connects a process to the broker. It implements [mq.Driver] and [mq.GroupCreator].
type driver struct {
	broker  *broker
	process *process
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

func (d driver) CreateGroups(context.Context, []string, ...mq.Subscription) error {
	for _, color := range sdk.Colors {
		d.broker.createGroup(mq.GroupOf(baseGroup, color))
	}
	return nil
}

func (d driver) Backlog(_ context.Context, group string) (n int64, err error) {
	err = d.withGroup(group, func(g *consumerGroup) { n = g.unconfirmed })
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
	m := &member{driver: d, Calls: mq.NewCalls(d.process.Client(), group, judge)}
	m.connected, m.disconnect = context.WithCancel(d.process.ctx)
	m.fetching, m.stopFetching = context.WithCancel(m.connected)
	if err := d.withGroup(group, func(g *consumerGroup) { m.group, g.members = g, append(g.members, m) }); err != nil {
		m.disconnect()
		return nil, err
	}
	var handlers sync.WaitGroup
	for range handlersPerMember {
		handlers.Go(m.fetch)
	}
	go func() { handlers.Wait(); m.disconnect() }()
	return m, nil
}

// member implements [mq.Member].
type member struct {
	driver
	*mq.Calls
	group *consumerGroup

	connected, fetching      context.Context
	disconnect, stopFetching context.CancelFunc
}

func (m *member) fetch() {
	for m.fetching.Err() == nil {
		select {
		case <-m.fetching.Done():
		case msg := <-m.group.queue:
			m.consume(msg)
		}
	}
}

func (m *member) consume(msg *message) {
	isOwn, err := m.Owns(m.fetching, topic, msg.stamp)
	if err != nil || m.fetching.Err() != nil {
		m.group.queue <- msg
		return
	}
	if !isOwn {
		withLock(&m.broker.mu, func() { m.group.unconfirmed-- })
		return
	}
	p, client := m.process, m.process.Client()
	cancelRedelivery := context.AfterFunc(m.connected, func() { m.group.queue <- msg })
	ctx, trail := p.Tracer().ReceiveDirect(context.Background(), mq.ServingText(client.Rules(), client.Identity().Caller(), msg.stamp.Text))
	delivery := mq.Delivery{Topic: topic, Messages: 1, IsRetry: m.broker.recordDelivery(m.group, msg)}
	isHandled := m.Handle(ctx, trail, delivery, func(context.Context) bool { return p.work("message", nil) == http.StatusOK })
	if cancelRedelivery() {
		m.broker.recordResult(m.group, msg, isHandled)
	}
}

func (m *member) Leave(ctx context.Context) error {
	defer m.disconnect()
	m.stopFetching()
	select {
	case <-m.connected.Done():
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
