package workaround

import (
	"fmt"
	"log/slog"
	"reflect"
	"sync/atomic"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
)

// TransactionProducer gives access to the listener and the group of a transaction producer. The
// client has no exported way to change either. It is not safe for concurrent use.
type TransactionProducer struct {
	// Listener points to the producer's listener. Replace it only before the first send.
	Listener *primitive.TransactionListener
	// Group is the name of the producer group.
	Group string

	state                *int32
	register, unregister func()
	hasLeftGroup         bool
}

// OpenTransactionProducer returns the private parts of p. It logs a warning and returns nil if p does
// not come directly from rocketmq.NewTransactionProducer of a known version.
func OpenTransactionProducer(p rocketmq.TransactionProducer, log *slog.Logger) *TransactionProducer {
	if !library.IsKnownOrWarn(log) {
		return nil
	}
	parts := findProducerInternals(reflect.ValueOf(p))
	if parts == nil {
		log.Warn("bluegreen: this transaction producer answers transaction checks even while its colour is drained; pass the producer from rocketmq.NewTransactionProducer without a wrapper",
			"type", fmt.Sprintf("%T", p))
	}
	return parts
}

func findProducerInternals(outer reflect.Value) *TransactionProducer {
	inner := structField(outer, "producer")
	client := structField(inner, "client")
	listener := fieldPointer[primitive.TransactionListener](structField(outer, "listener"))
	group, state := fieldPointer[string](structField(inner, "group")), fieldPointer[int32](structField(inner, "state"))
	if listener == nil || group == nil || state == nil || !client.IsValid() {
		return nil
	}
	register, unregister := client.MethodByName("RegisterProducer"), client.MethodByName("UnregisterProducer")
	if !register.IsValid() || !unregister.IsValid() || register.Type().NumIn() != 2 || unregister.Type().NumIn() != 1 {
		return nil
	}
	args := []reflect.Value{reflect.ValueOf(*group), inner}
	return &TransactionProducer{
		Listener: listener, Group: *group, state: state,
		register: func() { register.Call(args) }, unregister: func() { unregister.Call(args[:1]) },
	}
}

// stateRunning is the state of the client's producer between Start and Shutdown.
const stateRunning = 2

// SetGroupMembership controls whether the heartbeats of a running producer name its group. A broker forgets a
// producer two minutes after its last heartbeat. Without this, a drained colour could use up the
// limited checks of a transaction, and the broker would drop its message.
func (p *TransactionProducer) SetGroupMembership(isMember bool) {
	if atomic.LoadInt32(p.state) != stateRunning || p.hasLeftGroup != isMember {
		return
	}
	if p.hasLeftGroup = !isMember; p.hasLeftGroup {
		p.unregister()
	} else {
		p.register()
	}
}
