package rmq

import (
	"context"
	"reflect"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

// sendBackPause is the pause between two attempts to send a failed message back.
const sendBackPause = time.Second

// sendBack returns a failed message to the broker for a later retry and reports whether the broker
// accepted it. The client could do this itself, but it treats a refusal, such as that of a busy
// broker, as success, and the message is lost. sendBack retries until the broker accepts the
// message or the membership ends; in that case the next member handles the message. If the broker
// refuses permanently, sendBack sends the message as a new one, as Java clients do.
func (m *member) sendBack(ctx context.Context, msg *primitive.MessageExt) bool {
	back := pullloop.Return(m.group, msg)
	back.MaxTries = m.consumer.tries()
	if how, ok := primitive.GetConcurrentlyCtx(ctx); ok {
		back.Level = how.DelayLevelWhenNextConsume
	}
	for reported := false; m.has(msg.Queue); reported = true {
		back.Broker = msg.Queue.BrokerName
		err := m.driver.cluster.SendBack(ctx, back)
		if remoting.IsRefusal(err) {
			err = m.resend(ctx, back)
		}
		if err == nil {
			return true
		}
		if !reported {
			m.driver.log.WarnContext(ctx, "bluegreen: a message that failed could not be sent back; trying again", "group", m.group, "error", err)
		}
		pause := time.NewTimer(sendBackPause)
		select {
		case <-pause.C:
		case <-m.released:
			pause.Stop()
			return false
		}
	}
	return false
}

func (m *member) resend(ctx context.Context, back remoting.Returned) error {
	retries, err := m.driver.cluster.Route(ctx, retryTopic(m.group))
	if err != nil {
		return err
	}
	return m.driver.cluster.SendAnew(ctx, retries, back)
}

// has reports whether the client still has the queue, identified by the client's pointer. Messages
// of a lost queue are delivered to another member.
func (m *member) has(of *primitive.MessageQueue) bool {
	if of == nil {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	q := m.queues[*of]
	return q != nil && q.now != nil && q.now.of == of
}

// triesOf returns the maximum number of attempts for a message in a consumer of the client.
func triesOf(c any) int {
	option := reflect.ValueOf(c).Elem().FieldByName("option")
	if !option.IsValid() {
		return defaultTries
	}
	if n := option.FieldByName("MaxReconsumeTimes"); n.IsValid() && n.CanInt() && n.Int() >= 0 {
		return int(n.Int())
	}
	return defaultTries
}
