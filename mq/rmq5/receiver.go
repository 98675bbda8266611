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

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	// longPollTimeout is how long a proxy waits for a message. It is the shortest time that proxies allow.
	// During the wait, a proxy does not notice messages that are due for a retry, and a member that
	// leaves has to wait for the answer.
	longPollTimeout   = 5 * time.Second
	pollTimeoutMargin = 5 * time.Second // a proxy answers when this much of the call's timeout is left
	maxBatchSize      = 32              // maximum number of messages in one answer and in one confirmation

	// invisibleDuration is the time for which a delivered message belongs to this member. If the member
	// does not extend it, another member gets the message.
	invisibleDuration = 30 * time.Second
	renewInterval     = 10 * time.Second

	errorRetryDelay = time.Second // after an error of a proxy or a broker
	callRetryDelay  = 200 * time.Millisecond

	minRetryDelay = time.Second // minimum delay before a failed message is delivered again
)

// receiver receives the messages of one topic from one broker.
type receiver struct {
	member       *member
	proxy        v2.MessagingServiceClient
	session      *proxySession
	source       topicBroker
	subscription subscription
	receiveCtx   context.Context
	stop         context.CancelFunc

	isUnfiltered bool   // the filter does not include what the group owns
	filterErr    error  // the broker's reason for refusing that filter
	lastError    string // the last error; repetitions are not logged
	acks         chan *receipt
}

// run receives messages until the member leaves or the broker no longer has the topic. It also
// handles the messages of requests that are then still in progress. It returns when all messages
// are completed.
func (l *receiver) run() {
	defer l.stop()
	select {
	case <-l.member.joinDone: // a join that fails waits for no handler
	case <-l.receiveCtx.Done():
	}
	l.acks = make(chan *receipt, maxBatchSize)
	var confirming, work sync.WaitGroup
	confirming.Go(l.ackLoop)
	defer confirming.Wait()
	defer close(l.acks)
	defer work.Wait()
	for l.reserveHandler(l.receiveCtx) {
		size := l.batchSize()
		<-l.member.driver.handlerSlots // the request may wait for seconds, while other topics and groups have messages
		msgs, err := l.receive(l.member.callCtx, size, l.filter())
		l.startHandlers(&work, msgs)
		l.handleReceiveResult(err)
	}
}

// startHandlers starts a handler for each message as soon as the limit allows it. Waiting messages stay invisible to
// other members.
func (l *receiver) startHandlers(work *sync.WaitGroup, msgs []*v2.Message) {
	receipts, releases := make([]*receipt, len(msgs)), make([]func(), len(msgs))
	for i, msg := range msgs {
		receipts[i] = newReceipt(msg)
		releases[i] = l.keepInvisible(receipts[i])
	}
	for i, msg := range msgs {
		if l.reserveHandler(l.member.callCtx) {
			work.Go(func() { l.handleAndAck(msg, receipts[i], releases[i]) })
		} else {
			releases[i]()
		}
	}
}

// batchSize returns the number of messages for the next request. The caller has reserved a handler.
//
// For a FIFO group, the broker delivers no further message of a queue until the earlier ones are
// confirmed. With one message in each answer, it therefore keeps the order itself, also across
// retries and members, and a failed message uses up no attempts of the messages behind it.
func (l *receiver) batchSize() int {
	if l.member.driver.isFIFO.Load() {
		return 1
	}
	return min(1+cap(l.member.driver.handlerSlots)-len(l.member.driver.handlerSlots), maxBatchSize)
}

// reserveHandler waits until another message can be handled. It returns false if ctx ends first.
func (l *receiver) reserveHandler(ctx context.Context) bool {
	if ctx.Err() != nil {
		return false
	}
	select {
	case l.member.driver.handlerSlots <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// receipt identifies the delivery of a message to this member.
type receipt = v2.AckMessageEntry

func newReceipt(msg *v2.Message) *receipt {
	s := msg.GetSystemProperties()
	return &receipt{MessageId: s.GetMessageId(), ReceiptHandle: s.GetReceiptHandle()}
}

// handleAndAck handles a message and reports the result to the proxy. release is the result of keepInvisible.
func (l *receiver) handleAndAck(msg *v2.Message, r *receipt, release func()) {
	v := l.member.handleIfOwned(msg, l.subscription.handler)
	<-l.member.driver.handlerSlots
	release()
	switch v {
	case ackMessage:
		l.acks <- r
	case retryMessage:
		policy, attempt := l.session.retryPolicy.Load(), msg.GetSystemProperties().GetDeliveryAttempt()
		if most := policy.GetMaxAttempts(); most > 0 && attempt >= most { // the proxy does not deliver it again
			l.member.handlerCalls.CountDeadLetter()
		}
		l.setInvisibleDuration(l.member.callCtx, r, retryDelay(policy, int(attempt)))
	case releaseMessage:
		l.setInvisibleDuration(l.member.callCtx, r, 0)
	case abandonMessage:
		l.setInvisibleDuration(context.Background(), r, minRetryDelay) // the membership ends at the same moment
	}
}

// keepInvisible keeps extending the time for which the message belongs to this member, until release is
// called.
func (l *receiver) keepInvisible(r *receipt) (release func()) {
	ctx, cancel := context.WithCancel(l.member.callCtx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(renewInterval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				l.setInvisibleDuration(l.member.callCtx, r, invisibleDuration)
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
func (l *receiver) receive(ctx context.Context, most int, filter *v2.FilterExpression) (msgs []*v2.Message, err error) {
	ctx, cancel := context.WithTimeout(l.member.withClientID(ctx), longPollTimeout+pollTimeoutMargin)
	defer cancel()
	stream, err := l.proxy.ReceiveMessage(ctx, &v2.ReceiveMessageRequest{
		Group:        l.member.driver.resource(l.member.group),
		MessageQueue: &v2.MessageQueue{Topic: l.member.driver.resource(l.source.topic), Id: -1, Broker: &v2.Broker{Name: l.source.broker}},
		BatchSize:    int32(most), FilterExpression: filter, InvisibleDuration: durationpb.New(invisibleDuration),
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
			err = statusError(part.GetStatus())
		}
	}
	return msgs, err
}

// handleReceiveResult logs an error, unless it repeats the previous one, and then waits.
func (l *receiver) handleReceiveResult(err error) {
	if l.receiveCtx.Err() != nil || l.shouldRetryUnfiltered(err) {
		return
	}
	if err == nil {
		l.lastError = ""
		if l.filterErr != nil {
			l.member.driver.logNoBrokerFilter(l.member.group, l.source.topic, l.filterErr)
			l.filterErr = nil
		}
		return
	}
	if err.Error() != l.lastError {
		l.lastError = err.Error()
		l.member.driver.log.Warn("bluegreen: cannot receive messages from a broker; retrying", "group", l.member.group, "topic", l.source.topic,
			"broker", l.source.broker, "error", err)
	}
	pause.For(l.receiveCtx, errorRetryDelay)
}

// ackLoop sends confirmations to the proxy. It combines all that are pending into one request.
func (l *receiver) ackLoop() {
	for r := range l.acks {
		all := []*receipt{r}
		for more := true; more && len(all) < maxBatchSize; {
			select {
			case r, ok := <-l.acks:
				if more = ok; ok {
					all = append(all, r)
				}
			default:
				more = false
			}
		}
		l.ackBatch(all)
	}
}

// ackBatch confirms messages. If their time has expired, for example while a proxy was
// unreachable, other members have them by now.
func (l *receiver) ackBatch(all []*receipt) {
	m, lost := l.member, 0
	err := m.retryCall(func(ctx context.Context) error {
		answer, err := l.proxy.AckMessage(ctx, &v2.AckMessageRequest{
			Group: m.driver.resource(m.group), Topic: m.driver.resource(l.source.topic), Entries: all,
		})
		if err != nil {
			return err
		}
		if len(answer.GetEntries()) == 0 {
			return statusError(answer.GetStatus())
		}
		for _, e := range answer.GetEntries() {
			refused := statusError(e.GetStatus())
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
		m.unackedMessages.Add(int64(lost))
		m.driver.log.Warn("bluegreen: cannot acknowledge handled messages; the broker will deliver them again", "group", m.group, "topic", l.source.topic,
			"count", lost, "error", err)
	}
}

// setInvisibleDuration sets the time after which a message is delivered again unless it is confirmed first. If
// the call fails, the previous time applies.
func (l *receiver) setInvisibleDuration(ctx context.Context, r *receipt, after time.Duration) {
	m := l.member
	ctx, cancel := context.WithTimeout(m.withClientID(ctx), callTimeout)
	defer cancel()
	answer, err := checkStatus(l.proxy.ChangeInvisibleDuration(ctx, &v2.ChangeInvisibleDurationRequest{
		Group: m.driver.resource(m.group), Topic: m.driver.resource(l.source.topic),
		MessageId: r.GetMessageId(), ReceiptHandle: r.GetReceiptHandle(), InvisibleDuration: durationpb.New(after),
	}))
	if err != nil {
		m.driver.log.Debug("bluegreen: cannot change the redelivery time of a message", "group", m.group, "topic", l.source.topic,
			"message", r.GetMessageId(), "error", err)
		return
	}
	r.ReceiptHandle = answer.GetReceiptHandle()
}

// retryCall repeats a call until it succeeds. It gives up when the membership has ended or when other
// members have the messages.
func (m *member) retryCall(call func(context.Context) error) error {
	for begin := time.Now(); ; {
		ctx, cancel := context.WithTimeout(m.withClientID(m.callCtx), callTimeout)
		err := call(ctx)
		cancel()
		if err == nil || m.callCtx.Err() != nil || time.Since(begin) > invisibleDuration {
			return err
		}
		pause.For(m.callCtx, callRetryDelay)
	}
}

// retryDelay returns the time after which a message is delivered again whose n-th attempt failed.
func retryDelay(policy *v2.RetryPolicy, n int) time.Duration {
	if next := policy.GetCustomizedBackoff().GetNext(); len(next) > 0 {
		return next[min(max(n, 1), len(next))-1].AsDuration()
	}
	e := policy.GetExponentialBackoff()
	d := float64(e.GetInitial().AsDuration()) * math.Pow(float64(e.GetMultiplier()), float64(n-1))
	return time.Duration(max(float64(minRetryDelay), min(d, float64(e.GetMax().AsDuration()))))
}
