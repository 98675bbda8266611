package rmq

import (
	"context"
	"fmt"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Handler handles messages, as in the client. Only its result decides whether they are retried.
type Handler = func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error)

// Limits of the pause before an ordered handler is called again, as in the Java client.
const (
	shortestSuspension = 10 * time.Millisecond
	longestSuspension  = 30 * time.Second
)

// handle calls the handler with the same context values as the client does.
func (m *member) handle(queue *primitive.MessageQueue, msgs []*primitive.MessageExt) pullloop.Result {
	growStack(len(m.group))
	of := &primitive.ConsumeMessageContext{Properties: map[string]string{}, ConsumerGroup: m.group, MQ: queue, Msgs: msgs}
	ctx := primitive.WithMethod(primitive.WithConsumerCtx(m.workCtx, of), primitive.ConsumerPush)
	set := m.driver.settings
	if !set.isOrdered {
		how := primitive.NewConsumeConcurrentlyContext()
		how.MQ = *queue
		result := m.runHandler(primitive.WithConcurrentlyCtx(ctx, how), msgs)
		return pullloop.Result{Failed: !set.isSuccess(result), DelayLevel: how.DelayLevelWhenNextConsume}
	}
	how := primitive.NewConsumeOrderlyContext()
	how.MQ = *queue
	result := m.runHandler(primitive.WithOrderlyCtx(ctx, how), msgs)
	r := pullloop.Result{Failed: !set.isSuccess(result), RetryDelay: set.suspendDuration}
	if how.SuspendCurrentQueueTimeMillis >= 0 {
		r.RetryDelay = time.Duration(how.SuspendCurrentQueueTimeMillis) * time.Millisecond
	}
	r.RetryDelay = min(max(r.RetryDelay, shortestSuspension), longestSuspension)
	switch {
	case set.commitsManually && result == consumer.ConsumeSuccess:
		r.Commit = pullloop.CommitLater
	case set.commitsManually && result == consumer.Rollback:
		r.Failed, r.Commit = false, pullloop.Rollback
	}
	return r
}

// isSuccess reports whether a result means that the messages are handled. With automatic commits,
// the client treats Commit and Rollback of an ordered handler as success.
func (s *settings) isSuccess(r consumer.ConsumeResult) bool {
	return r == consumer.ConsumeSuccess || s.isOrdered && (r == consumer.Commit || r == consumer.Rollback && !s.commitsManually)
}

// runHandler calls the handler in the context of the first message's request. After a panic, the result
// is ConsumeRetryLater.
func (m *member) runHandler(ctx context.Context, msgs []*primitive.MessageExt) consumer.ConsumeResult {
	d := mq.Delivery{Topic: msgs[0].Topic, ID: msgs[0].MsgId, Messages: len(msgs), IsRetry: msgs[0].ReconsumeTimes > 0}
	d.StoredAt, d.Decisions = time.UnixMilli(msgs[0].StoreTimestamp), msgs[0].GetProperty(tracing.Key)
	if queue := msgs[0].Queue; queue != nil && m.driver.settings.isOrdered {
		d.IsOrdered, d.Broker, d.QueueID = true, queue.BrokerName, queue.QueueId
	}
	ctx, trail := m.driver.messages.Receive(ctx, &msgs[0].Message)
	result := consumer.ConsumeRetryLater
	m.handlerCalls.Handle(ctx, trail, d, func(ctx context.Context) bool {
		var err error
		result, err = m.callInterceptors(ctx, msgs)
		trail.RecordError(err)
		isSuccess := m.driver.settings.isSuccess(result)
		switch {
		case err != nil && isSuccess:
			m.driver.log.WarnContext(ctx, "bluegreen: a handler returned an error with ConsumeSuccess, so its message is not retried; return ConsumeRetryLater for a retry",
				"group", m.group, "topic", d.Topic, "message", d.ID, "error", err)
		case err != nil:
			m.driver.log.WarnContext(ctx, "bluegreen: a message handler failed", "group", m.group, "topic", d.Topic, "message", d.ID, "error", err)
		}
		return err == nil && isSuccess
	})
	return result
}

// callInterceptors calls the handler through the user's interceptors.
func (m *member) callInterceptors(ctx context.Context, msgs []*primitive.MessageExt) (consumer.ConsumeResult, error) {
	h, interceptor := m.handlers[msgs[0].Topic], m.driver.settings.interceptor
	switch {
	case h == nil:
		return consumer.ConsumeRetryLater, fmt.Errorf("no consumer handles topic %s", msgs[0].Topic)
	case interceptor == nil:
		return h(ctx, msgs...)
	}
	var result consumer.ConsumeResultHolder
	err := interceptor(ctx, msgs, &result, func(ctx context.Context, req, reply any) error {
		all, _ := req.([]*primitive.MessageExt)
		holder, ok := reply.(*consumer.ConsumeResultHolder)
		if !ok {
			return fmt.Errorf("an interceptor passed a reply of type %T; want *consumer.ConsumeResultHolder", reply)
		}
		r, err := h(ctx, all...)
		holder.ConsumeResult = r
		if of, ok := primitive.GetConsumerCtx(ctx); ok {
			of.Success = r == consumer.ConsumeSuccess
			of.Properties[primitive.PropCtxType] = string(primitive.FailedReturn)
			if of.Success {
				of.Properties[primitive.PropCtxType] = string(primitive.SuccessReturn)
			}
		}
		return err
	})
	return result.ConsumeResult, err
}
