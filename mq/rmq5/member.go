package rmq5

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-clients/golang/v5/pkg/utils"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// routeInterval is the interval at which a member reads the brokers of its topics.
const routeInterval = 30 * time.Second

// member is one membership. It is a separate client of the proxies. Brokers deliver each message to
// the first member that asks for it, so there is no rebalance when a member joins or leaves.
type member struct {
	driver       *Driver
	group        string
	id           string // client ID
	handlerCalls *mq.Calls

	workCtx     context.Context // see sdk.Client.WorkContext
	joinDone    chan struct{}   // closed when the join has succeeded
	receiveCtx  context.Context // ends when no more messages may be requested
	stop        context.CancelFunc
	callCtx     context.Context // ends with the membership or at the deadline of Leave
	cancelCalls context.CancelFunc

	workers sync.WaitGroup // goroutines that receive and handle messages

	mu        sync.Mutex
	sessions  map[string]*proxySession // by the name of the proxy
	receivers map[topicBroker]*receiver

	leaveOnce sync.Once
	leaveErr  error

	unackedMessages atomic.Int64 // number of handled messages that could not be confirmed
}

// topicBroker is a topic on a broker.
type topicBroker struct{ topic, broker string }

// Join implements [mq.Driver].
func (d *Driver) Join(ctx context.Context, group string, judge mq.Judge) (mq.Member, error) {
	m := &member{
		driver: d, group: group, id: "@" + d.instanceNames.NextFor(d.Describe().Selectors),
		handlerCalls: mq.NewCalls(d.messages.client(), group, judge), workCtx: d.messages.client().WorkContext(),
		sessions: map[string]*proxySession{}, receivers: map[topicBroker]*receiver{}, joinDone: make(chan struct{}),
	}
	m.callCtx, m.cancelCalls = context.WithCancel(context.Background())
	m.receiveCtx, m.stop = context.WithCancel(m.workCtx)
	if err := m.join(ctx); err != nil {
		m.stop()
		_ = m.unregister()
		return nil, fmt.Errorf("join group %s: %w", group, err)
	}
	if group == d.config.Group {
		d.startOffsets.Forget()
	}
	close(m.joinDone)
	return m, nil
}

func (m *member) join(ctx context.Context) error {
	if err := m.syncReceivers(ctx); err != nil {
		return err
	}
	m.workers.Go(func() {
		tick := time.NewTicker(routeInterval)
		defer tick.Stop()
		for {
			m.driver.detectFilterSupport(m.receiveCtx)
			select {
			case <-tick.C:
			case <-m.receiveCtx.Done():
				return
			}
			if err := m.syncReceivers(m.receiveCtx); err != nil && m.receiveCtx.Err() == nil {
				m.driver.log.Warn("bluegreen: cannot refresh the topic routes of a consumer group", "group", m.group, "error", err)
			}
		}
	})
	return nil
}

// syncReceivers starts to receive messages at each broker that has a topic of the member, and stops at
// brokers that no longer have it. It returns an error if the member reads no broker afterwards.
// The next call retries brokers that do not answer or lack the group.
func (m *member) syncReceivers(ctx context.Context) error {
	found := map[topicBroker]bool{}
	var failed error
	for _, s := range m.driver.freezeSubscriptions() {
		brokers, err := m.driver.queryBrokers(m.withClientID(ctx), s.topic)
		if isRefusal(err, v2.Code_TOPIC_NOT_FOUND) && m.driver.hasRunner() { // it must not stop the other topics
			failed = errors.Join(failed, err)
			continue
		}
		if err != nil {
			return err
		}
		for _, b := range brokers {
			at := topicBroker{s.topic, b.GetName()}
			found[at] = true
			failed = errors.Join(failed, m.startReceiver(ctx, at, s, b))
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for at, l := range m.receivers {
		if !found[at] {
			l.stop()
			delete(m.receivers, at)
		}
	}
	if len(m.receivers) == 0 || ctx.Err() != nil {
		return failed
	}
	if failed != nil {
		m.driver.log.Warn("bluegreen: a broker or a topic is unavailable; its messages are delayed until it returns", "group", m.group, "error", failed)
	}
	return nil
}

// startReceiver starts to receive messages of a topic from a broker. It first registers the member at the
// broker's proxy.
func (m *member) startReceiver(ctx context.Context, at topicBroker, s subscription, b *v2.Broker) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.receivers[at] != nil {
		return nil
	}
	proxy, err := m.driver.proxies.clientFor(b.GetEndpoints())
	if err != nil {
		return err
	}
	name := fmt.Sprint(endpointAddresses(b.GetEndpoints()))
	if m.sessions[name] == nil {
		p, err := m.openSession(ctx, proxy)
		if err != nil {
			return fmt.Errorf("proxy %s: %w", name, err)
		}
		m.sessions[name] = p
	}
	l := &receiver{member: m, proxy: proxy, source: at, subscription: s, session: m.sessions[name]}
	if err := l.checkGroup(ctx); err != nil {
		return err
	}
	m.driver.prepareLateTopic(ctx, m.group, at)
	m.driver.commitPinnedOffsets(ctx, m.group, at)
	l.receiveCtx, l.stop = context.WithCancel(m.receiveCtx)
	m.receivers[at] = l
	m.workers.Go(l.run)
	return nil
}

// withClientID returns a context for calls of this member.
func (m *member) withClientID(ctx context.Context) context.Context {
	return m.driver.proxies.withClientID(ctx, m.id)
}

// Leave implements [mq.Member].
func (m *member) Leave(ctx context.Context) error {
	m.leaveOnce.Do(func() {
		if err := m.leave(ctx); err != nil {
			m.leaveErr = fmt.Errorf("leave group %s: %w", m.group, err)
		}
	})
	return m.leaveErr
}

// leave ends the membership without repeating messages:
//
//  1. The member sends no further requests for messages. It handles the messages of requests that
//     are in progress: the proxy may already have assigned a message to a cancelled request, and
//     no other member would get that message for a while.
//  2. The handlers end, and the proxy acknowledges the confirmations of their messages.
//  3. The member unregisters from the proxies.
//
// If ctx ends first, a member of a FIFO group still takes these steps, in the background. Otherwise
// another member would continue a queue while its handler runs.
func (m *member) leave(ctx context.Context) (err error) {
	m.stop()
	done := make(chan struct{})
	go func() {
		m.workers.Wait()
		close(done)
	}()
	select {
	case <-done:
		if n := m.Stats().InFlight; n > 0 {
			err = fmt.Errorf("%d handlers are still running: %w", n, context.Cause(m.workCtx))
		}
	case <-ctx.Done():
		err = fmt.Errorf("%d handlers are still running: %w", m.Stats().InFlight, context.Cause(ctx))
		if m.driver.isFIFO.Load() {
			go func() {
				<-done
				_ = m.unregister() // the proxy also removes a member without heartbeats
			}()
			return err
		}
	}
	if n := m.unackedMessages.Load(); n > 0 {
		err = errors.Join(err, fmt.Errorf("%d messages were handled but not acknowledged", n))
	}
	return errors.Join(err, m.unregister())
}

// unregister unregisters the member from the proxies.
func (m *member) unregister() (err error) {
	m.cancelCalls()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.sessions {
		err = errors.Join(err, p.unregister())
	}
	return err
}

// Stats implements [mq.Member].
func (m *member) Stats() mq.MemberStats { return m.handlerCalls.Stats() }

// disposition is the decision about a received message.
type disposition int

const (
	releaseMessage disposition = iota // deliver it to another member at once
	ackMessage                        // it is completed
	retryMessage                      // deliver it again later
	abandonMessage                    // deliver it to another member as soon as a cancelled handler can have returned
)

// handleIfOwned judges a message and handles it if the group owns it.
func (m *member) handleIfOwned(msg *v2.Message, handler Handler) disposition {
	stamp, _ := mq.ReadStamp(msg.GetUserProperties()[mq.KeyEpoch], msg.GetUserProperties()[tracing.Key])
	own, err := m.handlerCalls.Owns(m.receiveCtx, msg.GetTopic().GetName(), stamp)
	switch {
	case err != nil, m.workCtx.Err() != nil:
		return releaseMessage
	case !own:
		return ackMessage
	}
	result := make(chan bool, 1)
	go func() { result <- m.handle(msg, handler) }() // an abandoned handler may never return
	var succeeded bool
	select {
	case succeeded = <-result:
	case <-m.workCtx.Done():
	}
	switch {
	case m.workCtx.Err() != nil:
		return abandonMessage
	case succeeded:
		return ackMessage
	}
	return retryMessage
}

type groupKey struct{}

// GroupOf returns the consumer group for which a handler received its message. ctx is the handler's
// context. For other contexts, GroupOf returns "".
func GroupOf(ctx context.Context) string {
	group, _ := ctx.Value(groupKey{}).(string)
	return group
}

// handle runs the handler in the context of the message's request.
func (m *member) handle(msg *v2.Message, handler Handler) (ok bool) {
	messages, system := m.driver.messages, msg.GetSystemProperties()
	if system.GetBodyEncoding() == v2.Encoding_GZIP { // sent by other clients
		if body, err := utils.AutoDecode(msg.GetBody()); err == nil {
			msg.Body, system.BodyEncoding = body, v2.Encoding_IDENTITY
		}
	}
	ctx, trail := messages.stamper.Receive(context.WithValue(m.workCtx, groupKey{}, m.group), properties(msg.GetUserProperties()))
	d := mq.Delivery{Topic: msg.GetTopic().GetName(), ID: system.GetMessageId(), Messages: 1, IsRetry: system.GetDeliveryAttempt() > 1}
	d.Decisions = msg.GetUserProperties()[tracing.Key]
	d.IsOrdered, d.Broker, d.QueueID = m.driver.isFIFO.Load(), system.GetStoreHost(), int(system.GetQueueId())
	if stored := system.GetStoreTimestamp(); stored != nil {
		d.StoredAt = stored.AsTime()
	}
	return m.handlerCalls.Handle(ctx, trail, d, func(ctx context.Context) bool {
		err := handler(ctx, msg)
		trail.RecordError(err)
		return err == nil
	})
}
