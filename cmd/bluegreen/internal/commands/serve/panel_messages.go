package serve

import (
	"context"
	"sync"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// subscriptionSource provides the panel with the state of subscriptions. It connects at the first
// request.
type subscriptionSource struct {
	brokers connect.BrokerFlags
	store   *store.Store

	mu                sync.Mutex
	readSubscriptions func(context.Context) ([]state.Subscription, error)
	disconnect        func()
}

func (m *subscriptionSource) open() (func(context.Context) ([]state.Subscription, error), error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.readSubscriptions == nil {
		servers, err := m.brokers.Addresses()
		if err != nil {
			return nil, err
		}
		broker, end, err := m.brokers.Open(servers, m.brokers.Credentials())
		if err != nil {
			return nil, err
		}
		m.readSubscriptions, m.disconnect = sources.Subscriptions(m.store, broker), end
	}
	return m.readSubscriptions, nil
}

// list implements the function for [panel.WithMessages].
func (m *subscriptionSource) list(ctx context.Context) ([]state.Subscription, error) {
	look, err := m.open()
	if err != nil {
		return nil, err
	}
	return look(ctx)
}

func (m *subscriptionSource) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.disconnect != nil {
		m.disconnect()
	}
}
