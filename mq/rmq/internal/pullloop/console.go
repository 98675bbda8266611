package pullloop

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// onBrokerRequest receives the requests of brokers. Most of them come from a console or from mqadmin.
func (l *Loop) onBrokerRequest(addr string, request *remoting.Command) {
	if cmp.Or(request.Fields["consumerGroup"], request.Fields["group"]) != l.config.Group {
		return
	}
	switch request.Code {
	case remoting.ReqNotifyIDsChanged:
		l.wake.Notify()
	case remoting.ReqResetClientOffset:
		l.resetOffsets(remoting.ParseQueueOffsets(request.Body))
	case remoting.ReqGetClientOffsets:
		l.answerInBackground(addr, request, l.describeOffsets)
	case remoting.ReqGetRunningInfo:
		l.answerInBackground(addr, request, l.describeMember)
	case remoting.ReqConsumeDirectly:
		l.answerInBackground(addr, request, l.consumeDirectly)
	}
}

// answerInBackground answers a request, unless the member is leaving. A leave waits for the answer as for a handler.
func (l *Loop) answerInBackground(addr string, request *remoting.Command, answer func(*remoting.Command) ([]byte, error)) {
	l.mu.Lock() // doLeave takes this lock before it waits for the handlers
	defer l.mu.Unlock()
	if l.IsLeaving() {
		return
	}
	l.activeHandlers.Add(1)
	l.handlers.Go(func() {
		defer l.activeHandlers.Add(-1)
		body, err := answer(request)
		reply := &remoting.Command{Body: body}
		if err != nil {
			reply = &remoting.Command{Code: remoting.CodeSystemError, Remark: err.Error()}
		}
		l.cluster.Reply(l.requestsCtx, addr, request, reply)
	})
}

// resetOffsets restarts the readers of the queues at the offsets.
func (l *Loop) resetOffsets(offsets map[remoting.Queue]int64) {
	for _, x := range l.copyReaders() {
		if offset, ok := offsets[x.queue]; ok {
			x.mu.Lock()
			x.resetOffset = &offset
			x.mu.Unlock()
			x.stop()
		}
	}
}

// applyReset makes the offset of a reset the last commit of the reader.
func (x *queueReader) applyReset() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.resetOffset != nil {
		x.progress = newProgress(*x.resetOffset, unknownOffset)
	}
}

// consumeDirectly calls the handler with the message of a request. An operator has chosen this member, so the
// owner of the message does not matter. As in the client, a failure is not retried.
func (l *Loop) consumeDirectly(request *remoting.Command) ([]byte, error) {
	msgs, err := Decode(request.Body)
	if err != nil || len(msgs) != 1 {
		return nil, errors.Join(errors.New("the request must contain one message"), err)
	}
	m, began, result := msgs[0], time.Now(), "CR_SUCCESS"
	m.Queue.Topic, m.Queue.BrokerName = m.Topic, request.Fields["brokerName"]
	if l.subs[m.Topic] == nil || strings.HasPrefix(m.Topic, remoting.RetryPrefix) { // a dead letter or a retry
		m.Topic = cmp.Or(m.GetProperty(primitive.PropertyRetryTopic), m.Topic)
	}
	if l.config.Handle(m.Queue, msgs).Failed {
		result = "CR_LATER"
	}
	return json.Marshal(map[string]any{"order": l.config.IsOrdered, "autoCommit": true, "consumeResult": result, "spentTimeMills": time.Since(began).Milliseconds()})
}

// forEachReadQueue calls f, with x.mu held, for each reader that has its queue.
func (l *Loop) forEachReadQueue(f func(x *queueReader)) {
	for _, x := range l.copyReaders() {
		x.mu.Lock()
		if x.progress.nextOffset != unknownOffset {
			f(x)
		}
		x.mu.Unlock()
	}
}

// describeOffsets returns the offsets of the member in a topic.
func (l *Loop) describeOffsets(request *remoting.Command) ([]byte, error) {
	offsets := map[remoting.Queue]int64{}
	l.forEachReadQueue(func(x *queueReader) {
		if x.queue.Topic == request.Fields["topic"] {
			offsets[x.queue] = x.progress.committableOffset()
		}
	})
	return fmt.Appendf(nil, `{"messageQueueTable":%s}`, remoting.EncodeQueueTable(offsets)), nil
}

// describeMember returns the details of a consumer that consoles show.
func (l *Loop) describeMember(*remoting.Command) ([]byte, error) {
	queues := map[remoting.Queue]map[string]any{}
	l.forEachReadQueue(func(x *queueReader) {
		done, waitingSince := x.progress.committableOffset(), time.Now()
		for c := range x.calls {
			if c.startedAt.Before(waitingSince) {
				waitingSince = c.startedAt
			}
		}
		queues[x.queue] = map[string]any{
			"commitOffset": done, "cachedMsgMinOffset": done, "cachedMsgMaxOffset": max(done, x.progress.nextOffset-1),
			"cachedMsgCount": x.inFlightMessages, "cachedMsgSizeInMiB": x.inFlightBytes >> 20, "lastConsumeTimestamp": waitingSince.UnixMilli(),
			"locked": l.config.UsesQueueLocks && !x.lease.isLost(time.Now()), "lastLockTimestamp": max(0, x.lease.grantedAt.UnixMilli()),
		}
	})
	var subs []remoting.Subscription
	for _, s := range l.config.Subscriptions {
		subs = append(subs, s.wire)
	}
	subscriptions, errSubs := json.Marshal(subs)
	properties, err := json.Marshal(map[string]string{
		"consumerGroup": l.config.Group, "PROP_CONSUME_TYPE": "CONSUME_PASSIVELY", "PROP_CONSUMEORDERLY": strconv.FormatBool(l.config.IsOrdered),
		"PROP_THREADPOOL_CORE_SIZE": strconv.Itoa(l.config.MaxHandlers), "PROP_CONSUMER_START_TIMESTAMP": strconv.FormatInt(l.startedAt.UnixMilli(), 10),
		"maxReconsumeTimes": strconv.Itoa(l.config.MaxTries),
	})
	return fmt.Appendf(nil, `{"properties":%s,"subscriptionSet":%s,"mqTable":%s}`, properties, subscriptions, remoting.EncodeQueueTable(queues)), errors.Join(errSubs, err)
}
