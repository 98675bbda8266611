package rmq5

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/bluegreen-go/bluegreen/internal/pause"
)

const (
	// pollTime is how long a proxy waits for a message. It is the shortest time that proxies allow.
	// During the wait, a proxy does not notice messages that are due for a retry, and a member that
	// leaves has to wait for the answer.
	pollTime   = 5 * time.Second
	pollMargin = 5 * time.Second // a proxy answers when this much of the call's timeout is left
	mostAtOnce = 32              // maximum number of messages in one answer and in one confirmation

	// invisible is the time for which a delivered message belongs to this member. If the member
	// does not extend it, another member gets the message.
	invisible   = 30 * time.Second
	renewPeriod = 10 * time.Second

	errorPause = time.Second // after an error of a proxy or a broker
	callPause  = 200 * time.Millisecond

	shortestDelay = time.Second // minimum delay before a failed message is delivered again
)

// line receives the messages of one topic from one broker.
type line struct {
	member       *member
	proxy        v2.MessagingServiceClient
	presence     *presence
	place        place
	subscription subscription
	taking       context.Context
	stop         context.CancelFunc

	plain    bool   // the filter does not include what the group owns
	refused  error  // the broker's reason for refusing that filter
	trouble  string // the last error; repetitions are not logged
	confirms chan *receipt
}

// run receives messages until the member leaves or the broker no longer has the topic. It also
// handles the messages of requests that are then still in progress. It returns when all messages
// are completed.
func (l *line) run() {
	defer l.stop()
	select {
	case <-l.member.joined: // a join that fails waits for no handler
	case <-l.taking.Done():
	}
	l.confirms = make(chan *receipt, mostAtOnce)
	var confirming, work sync.WaitGroup
	confirming.Go(l.confirm)
	defer confirming.Wait()
	defer close(l.confirms)
	defer work.Wait()
	for l.reserve(l.taking) {
		msgs, err := l.receive(l.member.calls, l.batchSize(), l.filter())
		if len(msgs) == 0 {
			<-l.member.handlers
		}
		for i, msg := range msgs {
			if i > 0 && !l.reserve(l.member.calls) {
				break
			}
			work.Go(func() { l.handleAndAck(msg) })
		}
		l.report(err)
	}
}

// batchSize returns the number of messages for the next request. The caller has reserved a handler.
//
// For a FIFO group, the broker delivers no further message of a queue until the earlier ones are
// confirmed. With one message in each answer, it therefore keeps the order itself, also across
// retries and members, and a failed message uses up no attempts of the messages behind it.
func (l *line) batchSize() int {
	if l.member.driver.isFIFO.Load() {
		return 1
	}
	return min(1+cap(l.member.handlers)-len(l.member.handlers), mostAtOnce)
}

// reserve waits until another message can be handled. It returns false if ctx ends first.
func (l *line) reserve(ctx context.Context) bool {
	if ctx.Err() != nil {
		return false
	}
	select {
	case l.member.handlers <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// receipt identifies the delivery of a message to this member.
type receipt = v2.AckMessageEntry

func receiptOf(msg *v2.Message) *receipt {
	s := msg.GetSystemProperties()
	return &receipt{MessageId: s.GetMessageId(), ReceiptHandle: s.GetReceiptHandle()}
}

// handleAndAck handles a message and reports the result to the proxy.
func (l *line) handleAndAck(msg *v2.Message) {
	r := receiptOf(msg)
	release := l.hold(r)
	v := l.member.handleIfOwned(msg, l.subscription.handler)
	<-l.member.handlers
	release()
	switch v {
	case confirm:
		l.confirms <- r
	case again:
		l.change(r, delay(l.presence.policy.Load(), int(msg.GetSystemProperties().GetDeliveryAttempt())))
	case leave:
		l.change(r, 0)
	}
}

// hold keeps extending the time for which the message belongs to this member, until release is
// called.
func (l *line) hold(r *receipt) (release func()) {
	ctx, cancel := context.WithCancel(l.member.calls)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(renewPeriod)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				l.change(r, invisible)
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}

// receive requests messages that match the filter and waits for them.
func (l *line) receive(ctx context.Context, most int, filter *v2.FilterExpression) (msgs []*v2.Message, err error) {
	ctx, cancel := context.WithTimeout(l.member.as(ctx), pollTime+pollMargin)
	defer cancel()
	stream, err := l.proxy.ReceiveMessage(ctx, &v2.ReceiveMessageRequest{
		Group:        l.member.driver.resource(l.member.group),
		MessageQueue: &v2.MessageQueue{Topic: l.member.driver.resource(l.place.topic), Id: -1, Broker: &v2.Broker{Name: l.place.broker}},
		BatchSize:    int32(most), FilterExpression: filter, InvisibleDuration: durationpb.New(invisible),
	})
	for err == nil {
		var part *v2.ReceiveMessageResponse
		part, err = stream.Recv()
		switch {
		case errors.Is(err, io.EOF):
			return msgs, nil
		case err != nil:
		case part.GetMessage() != nil:
			msgs = append(msgs, part.GetMessage())
		case part.GetStatus() != nil && part.GetStatus().GetCode() != v2.Code_MESSAGE_NOT_FOUND:
			err = refusal(part.GetStatus())
		}
	}
	return msgs, err
}

// report logs an error, unless it repeats the previous one, and then waits.
func (l *line) report(err error) {
	if l.taking.Err() != nil || l.withoutFilter(err) {
		return
	}
	if err == nil {
		l.trouble = ""
		if l.refused != nil {
			l.member.driver.unfiltered(l.member.group, l.place.topic, l.refused)
			l.refused = nil
		}
		return
	}
	if err.Error() != l.trouble {
		l.trouble = err.Error()
		l.member.driver.log.Warn("bluegreen: no messages from a broker; trying again", "group", l.member.group, "topic", l.place.topic,
			"broker", l.place.broker, "error", err)
	}
	pause.For(l.taking, errorPause)
}

// confirm sends confirmations to the proxy. It combines all that are pending into one request.
func (l *line) confirm() {
	for r := range l.confirms {
		all := []*receipt{r}
		for more := true; more && len(all) < mostAtOnce; {
			select {
			case r, ok := <-l.confirms:
				if more = ok; ok {
					all = append(all, r)
				}
			default:
				more = false
			}
		}
		l.confirmAll(all)
	}
}

// confirmAll confirms messages. If their time has expired, for example while a proxy was
// unreachable, other members have them by now.
func (l *line) confirmAll(all []*receipt) {
	m, lost := l.member, 0
	err := m.insist(func(ctx context.Context) error {
		answer, err := l.proxy.AckMessage(ctx, &v2.AckMessageRequest{
			Group: m.driver.resource(m.group), Topic: m.driver.resource(l.place.topic), Entries: all,
		})
		if err != nil {
			return err
		}
		if len(answer.GetEntries()) == 0 {
			return refusal(answer.GetStatus())
		}
		for _, e := range answer.GetEntries() {
			refused := refusal(e.GetStatus())
			if isRefusal(refused, v2.Code_INVALID_RECEIPT_HANDLE) {
				refused = nil
				lost++
			}
			if refused != nil {
				err = refused
				continue
			}
			all = slices.DeleteFunc(all, func(r *receipt) bool { return r.GetReceiptHandle() == e.GetReceiptHandle() })
		}
		return err
	})
	if err != nil {
		lost += len(all)
	}
	if lost > 0 {
		m.unconfirmed.Add(int64(lost))
		m.driver.log.Warn("bluegreen: messages are over and could not be confirmed; they come again", "group", m.group, "topic", l.place.topic,
			"count", lost, "error", err)
	}
}

// change sets the time after which a message is delivered again unless it is confirmed first. If
// the call fails, the previous time applies.
func (l *line) change(r *receipt, after time.Duration) {
	m := l.member
	ctx, cancel := context.WithTimeout(m.as(m.calls), callTimeout)
	defer cancel()
	answer, err := checked(l.proxy.ChangeInvisibleDuration(ctx, &v2.ChangeInvisibleDurationRequest{
		Group: m.driver.resource(m.group), Topic: m.driver.resource(l.place.topic),
		MessageId: r.GetMessageId(), ReceiptHandle: r.GetReceiptHandle(), InvisibleDuration: durationpb.New(after),
	}))
	if err != nil {
		m.driver.log.Debug("bluegreen: a message comes again at another time than it should", "group", m.group, "topic", l.place.topic,
			"message", r.GetMessageId(), "error", err)
		return
	}
	r.ReceiptHandle = answer.GetReceiptHandle()
}

// insist repeats a call until it succeeds. It gives up when the membership has ended or when other
// members have the messages.
func (m *member) insist(call func(context.Context) error) error {
	for begin := time.Now(); ; {
		ctx, cancel := context.WithTimeout(m.as(m.calls), callTimeout)
		err := call(ctx)
		cancel()
		if err == nil || m.calls.Err() != nil || time.Since(begin) > invisible {
			return err
		}
		pause.For(m.calls, callPause)
	}
}

// delay returns the time after which a message is delivered again whose n-th attempt failed.
func delay(policy *v2.RetryPolicy, n int) time.Duration {
	if next := policy.GetCustomizedBackoff().GetNext(); len(next) > 0 {
		return next[min(max(n, 1), len(next))-1].AsDuration()
	}
	e := policy.GetExponentialBackoff()
	d := float64(e.GetInitial().AsDuration()) * math.Pow(float64(e.GetMultiplier()), float64(n-1))
	return time.Duration(max(float64(shortestDelay), min(d, float64(e.GetMax().AsDuration()))))
}
