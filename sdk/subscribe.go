package sdk

import (
	"runtime/debug"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// subscription delivers snapshots to one subscriber. The subscriber gets only the newest one.
type subscription struct {
	mu          sync.Mutex
	latestRules *Rules
	signal      wake.Signal
	stop        chan struct{}
	done        chan struct{}
}

// Subscribe calls f with the current snapshot and with each later one. It makes the calls one at
// a time and in order. If f is slow, it misses snapshots in between but always gets the newest.
// If f panics, the client logs the panic and calls f again for the next snapshot. cancel stops
// the calls and blocks until a running call has returned; do not call cancel from f.
func (c *Client) Subscribe(f func(*Rules)) (cancel func()) {
	s := &subscription{
		latestRules: c.Rules(), signal: wake.NewSignal(), stop: make(chan struct{}), done: make(chan struct{}),
	}
	c.mu.Lock()
	if c.isShuttingDown {
		c.mu.Unlock()
		return func() {}
	}
	id := c.nextSubscriptionID
	c.nextSubscriptionID++
	c.subscriptions[id] = s
	s.latestRules = c.Rules()
	c.mu.Unlock()
	s.signal.Notify()
	go c.deliver(s, f)
	return func() {
		c.mu.Lock()
		_, there := c.subscriptions[id]
		delete(c.subscriptions, id)
		c.mu.Unlock()
		if there {
			close(s.stop)
		}
		<-s.done
	}
}

func (c *Client) deliver(s *subscription, f func(*Rules)) {
	defer close(s.done)
	var told *Rules // a snapshot that is announced while Subscribe runs arrives twice
	for {
		select {
		case <-s.stop:
			return
		case <-s.signal:
		}
		s.mu.Lock()
		r := s.latestRules
		s.mu.Unlock()
		if r != told {
			told = r
			c.callSafely("subscriber", func() { f(r) })
		}
	}
}

// callSafely runs f; it logs and counts a panic.
func (c *Client) callSafely(what string, f func()) {
	defer func() {
		if p := recover(); p != nil {
			c.stats.panics.Add(1)
			c.cfg.logger.Error("bluegreen: panic in "+what, "panic", p, "stack", string(debug.Stack()))
		}
	}()
	f()
}

// notifySubscribers delivers a new snapshot to all subscribers.
func (c *Client) notifySubscribers(r *Rules) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.subscriptions {
		s.mu.Lock()
		s.latestRules = r
		s.mu.Unlock()
		s.signal.Notify()
	}
}

func (c *Client) endSubscriptions() {
	c.mu.Lock()
	subs := c.subscriptions
	c.subscriptions = map[int]*subscription{}
	c.mu.Unlock()
	for _, s := range subs {
		close(s.stop)
		<-s.done
	}
}
