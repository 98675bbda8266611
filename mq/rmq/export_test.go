package rmq

import (
	"time"

	"github.com/bluegreen-go/bluegreen/mq"
)

// RetrySoon shortens the pause before a message is handled again if the broker does not take it
// back.
func RetrySoon(d *Driver) { d.times.Again = 20 * time.Millisecond }

// Holds reports whether the client of a member has messages that are not completed, because it
// confirms them in separate goroutines. A member with QueueLock never has any.
func Holds(m mq.Member) bool {
	of, ok := m.(*member)
	if !ok {
		return false
	}
	for _, p := range of.consumer.progress() {
		if p.count > 0 {
			return true
		}
	}
	return false
}

// Gated reports whether a member no longer accepts messages.
func Gated(m mq.Member) bool {
	if of, ok := m.(*puller); ok {
		return of.loop.Gated()
	}
	of := m.(*member)
	of.mu.Lock()
	defer of.mu.Unlock()
	return of.gated
}

// Beat sends a heartbeat of a push consumer and returns when the broker has answered it.
func Beat(m mq.Member) {
	innerOf(m.(*member).consumer.(push).pushConsumer).SendHeartbeatToAllBrokerWithLock()
}

// Config returns the configuration of a consumer.
func (c *Consumer) Config() Config { return c.driver.config }

// Runner returns the runner of a consumer, or nil before Start.
func (c *Consumer) Runner() *mq.Runner { return c.runner.Load() }
