package migration

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/mq"
)

// readOnlyBroker is a broker for dry runs: it omits all changes.
type readOnlyBroker struct{ handover.Broker }

func newReadOnlyBroker(b handover.Broker) handover.Broker {
	if inventory, ok := b.(handover.Inventory); ok {
		return struct {
			readOnlyBroker
			handover.Inventory
		}{readOnlyBroker{b}, inventory}
	}
	return readOnlyBroker{b}
}

// Prepare implements [handover.Broker].
func (readOnlyBroker) Prepare(context.Context, ...mq.Subscription) error { return nil }

// Skip implements [handover.Broker].
func (readOnlyBroker) Skip(context.Context, ...mq.Subscription) error { return nil }

// PrepareLane implements [handover.LaneBroker].
func (readOnlyBroker) PrepareLane(context.Context, string, ...mq.Subscription) error { return nil }

// EndLane implements [handover.LaneBroker].
func (readOnlyBroker) EndLane(context.Context, string, ...mq.Subscription) error { return nil }
