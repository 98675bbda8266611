package rmq

import (
	"context"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// TransactionProducer returns p with a call of [Messages.Stamp] before each send. The message that
// the listener receives contains the added properties, see [Messages.Receive].
//
// Brokers ask any producer of a group about its open transactions. While the colour of this process
// consumes no messages, the listener is not asked, and p leaves its group. So the other colour
// decides. A drain waits for a check that has begun. For this, p must come directly from
// rocketmq.NewTransactionProducer, and must not have sent yet.
func (m *Messages) TransactionProducer(p rocketmq.TransactionProducer) rocketmq.TransactionProducer {
	t := &transactional{TransactionProducer: p, messages: m, unsubscribe: func() {}}
	listener, group := internalsOf(p)
	if listener == nil {
		m.client().Logger().Warn("bluegreen: this transaction producer answers the checks of brokers even while its colour is drained; pass the result of rocketmq.NewTransactionProducer itself",
			"type", fmt.Sprintf("%T", p))
		return t
	}
	t.group = group
	*listener = gatedListener{*listener, t}
	t.unsubscribe = m.client().Subscribe(func(*sdk.Rules) { t.addSends(0) })
	return t
}

// transactional is a transaction producer that stamps messages and follows the rules.
type transactional struct {
	rocketmq.TransactionProducer
	messages    *Messages
	group       *producerGroup // nil: the producer is of an unknown type
	unsubscribe func()

	mu    sync.Mutex
	sends int // running calls of SendMessageInTransaction
}

func (p *transactional) Start() error {
	defer p.addSends(0)
	return p.TransactionProducer.Start()
}

func (p *transactional) Shutdown() error {
	p.unsubscribe()
	return p.TransactionProducer.Shutdown()
}

func (p *transactional) SendMessageInTransaction(ctx context.Context, msg *primitive.Message) (*primitive.TransactionSendResult, error) {
	p.addSends(1)
	defer p.addSends(-1)
	return p.TransactionProducer.SendMessageInTransaction(p.messages.Stamp(ctx, msg), msg)
}

// mayCheck reports whether the rules let this process decide open transactions.
func (p *transactional) mayCheck() bool {
	client := p.messages.client()
	id := client.Identity()
	return client.Rules().StageOf(id.Service, id.Color) >= sdk.Consuming
}

// addSends changes the number of running sends, and then joins or leaves the group. The client finds
// the route of a topic only for a producer that is in its group.
func (p *transactional) addSends(n int) {
	if p.group == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sends += n
	p.group.setMember(p.sends > 0 || p.mayCheck())
}

// gatedListener calls the user's listener for a check only if the rules allow it.
type gatedListener struct {
	primitive.TransactionListener
	producer *transactional
}

// CheckLocalTransaction implements [primitive.TransactionListener]. After an unknown state, the
// broker asks again later.
func (l gatedListener) CheckLocalTransaction(msg *primitive.MessageExt) primitive.LocalTransactionState {
	if p := l.producer; p.mayCheck() {
		defer p.messages.client().Activity().Track("transaction check", p.group.name).End()
		if p.mayCheck() { // again: a report for newer rules may have missed the task
			return l.TransactionListener.CheckLocalTransaction(msg)
		}
	}
	l.producer.addSends(0) // the producer may have started after the last change of the rules
	return primitive.UnknowState
}

// producerGroup controls whether the heartbeats of the client name the producer's group. A broker
// forgets a producer two minutes after its last heartbeat. Without this, a drained colour could use
// up the limited checks of a transaction, and the broker would drop its message.
type producerGroup struct {
	name                 string
	state                *int32
	register, unregister func()
	hasLeft              bool
}

// stateRunning is the state of the client's producer between Start and Shutdown.
const stateRunning = 2

func (g *producerGroup) setMember(isMember bool) {
	if atomic.LoadInt32(g.state) != stateRunning || g.hasLeft != isMember {
		return
	}
	if g.hasLeft = !isMember; g.hasLeft {
		g.unregister()
	} else {
		g.register()
	}
}

// internalsOf returns the listener field and the group of a producer of rocketmq-client-go v2.1.2,
// which offers no other access to them. The results are nil for any other producer.
func internalsOf(p rocketmq.TransactionProducer) (*primitive.TransactionListener, *producerGroup) {
	outer := reflect.ValueOf(p)
	inner := fieldOf(outer, "producer")
	client := fieldOf(inner, "client")
	listener := addressOf[primitive.TransactionListener](fieldOf(outer, "listener"))
	name, state := addressOf[string](fieldOf(inner, "group")), addressOf[int32](fieldOf(inner, "state"))
	if listener == nil || name == nil || state == nil || !client.IsValid() {
		return nil, nil
	}
	register, unregister := client.MethodByName("RegisterProducer"), client.MethodByName("UnregisterProducer")
	if !register.IsValid() || !unregister.IsValid() || register.Type().NumIn() != 2 || unregister.Type().NumIn() != 1 {
		return nil, nil
	}
	args := []reflect.Value{reflect.ValueOf(*name), inner}
	return listener, &producerGroup{
		name: *name, state: state, register: func() { register.Call(args) }, unregister: func() { unregister.Call(args[:1]) },
	}
}

// fieldOf returns a field of the struct that v points to, even an unexported one. The result is
// invalid if there is none.
func fieldOf(v reflect.Value, name string) reflect.Value {
	if v.Kind() != reflect.Pointer || v.Elem().Kind() != reflect.Struct {
		return reflect.Value{}
	}
	field := v.Elem().FieldByName(name)
	if !field.IsValid() {
		return field
	}
	return reflect.NewAt(field.Type(), unsafe.Pointer(field.UnsafeAddr())).Elem() //nolint:gosec // the field keeps its type
}

// addressOf returns the address of a field, or nil if it is not a T.
func addressOf[T any](field reflect.Value) *T {
	if !field.IsValid() {
		return nil
	}
	p, _ := reflect.TypeAssert[*T](field.Addr())
	return p
}
