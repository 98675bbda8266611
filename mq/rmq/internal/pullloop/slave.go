package pullloop

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// ReadableBrokers returns the brokers from which a member reads a topic. An ordered member waits for a master that
// is down: a slave has other locks and older offsets.
func ReadableBrokers(r *remoting.Route, isOrdered bool) []remoting.Broker {
	if isOrdered {
		return r.Brokers
	}
	return slices.Concat(r.Brokers, r.Slaves)
}

// markSlave records whether the address of a known broker is that of a slave. A controller may make the slave a master.
func (l *Loop) markSlave(name string, isSlave bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.brokers[name]
	if isSlave && !b.isSlave {
		l.config.Log.Warn("bluegreen: a RocketMQ master is down; reading from its slave", "group", l.config.Group, "broker", name, "slave", b.Addr)
	}
	b.isSlave = isSlave
}

func (x *queueReader) readsFromSlave() bool {
	x.Loop.mu.Lock()
	defer x.Loop.mu.Unlock()
	b := x.brokers[x.queue.Broker]
	return b != nil && b.isSlave
}
