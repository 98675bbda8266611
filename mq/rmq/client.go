package rmq

import (
	"reflect"
	"unsafe"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// push is the client's push consumer. Its type is not exported, so functions provide access to
// everything beyond its interface.
type push struct {
	pushConsumer
	read  func() map[primitive.MessageQueue]progress
	quiet func()
	most  int // maximum number of attempts for a message
}

type pushConsumer interface {
	Start() error
	Shutdown() error
	Suspend()
	Rebalance()
	Subscribe(topic string, selector consumer.MessageSelector, handler Handler) error
}

func newClient(options []consumer.Option) (client, error) {
	c, err := consumer.NewPushConsumer(options...)
	if err != nil {
		return nil, err
	}
	return push{c, func() map[primitive.MessageQueue]progress {
		all := map[primitive.MessageQueue]progress{}
		for name, q := range c.GetConsumerRunningInfo(false).MQTable {
			all[name] = progress{count: q.CachedMsgCount, lowest: q.CachedMsgMinOffset, done: q.CommitOffset}
		}
		return all
	}, heartOf(c), triesOf(c)}, nil
}

func (p push) tries() int { return p.most }

// silence stops the client's heartbeats. When it returns, the broker has answered the last
// heartbeat and no other follows.
func (p push) silence() { p.quiet() }

// heart contains the used methods of the client inside a consumer.
type heart interface {
	UnregisterConsumer(group string)
	SendHeartbeatToAllBrokerWithLock()
}

// heartOf returns a function that stops the heartbeats of a consumer. The client's Shutdown closes
// the connection even if a heartbeat is in progress. A slow broker then processes the heartbeat
// after the connection has closed, and lists the member, with queues, for two more minutes. To
// prevent this, the function removes the consumer from the client's heartbeats and waits for the
// lock that the client holds until a heartbeat is answered. The client does not export either,
// hence the reflection.
func heartOf(c any) func() {
	client := innerOf(c)
	if client == nil {
		return func() {}
	}
	group := reflect.ValueOf(c).Elem().FieldByName("consumerGroup").String()
	return func() {
		client.UnregisterConsumer(group)
		client.SendHeartbeatToAllBrokerWithLock() // the heartbeat contains no consumer; the call only waits for the lock
	}
}

// innerOf returns the client inside a consumer, or nil if this version of rocketmq-client-go does
// not have it in the expected field.
func innerOf(c any) heart {
	field := reflect.ValueOf(c).Elem().FieldByName("client")
	if !field.IsValid() {
		return nil
	}
	shown := reflect.NewAt(field.Type(), unsafe.Pointer(field.UnsafeAddr())).Elem() //nolint:gosec // a field of that very type
	client, _ := reflect.TypeAssert[heart](shown)
	return client
}

func (p push) progress() map[primitive.MessageQueue]progress { return p.read() }
