package nacos

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// subscribeRetryDelay is the delay after a failed subscription.
const subscribeRetryDelay = 2 * time.Second

// WatchMembers implements [job.Coordinator]. It does not wait for the server. It calls changed once
// when the subscription is active.
func (c *Coordinator) WatchMembers(name string, changed func()) (stop func(), err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil {
		return nil, nacos.ErrClosed
	}
	l := c.getOrCreateList(name)
	if l.nextWatcherID == 0 {
		c.runInBackground(func() { c.subscribeToMembers(l) })
	}
	id := l.nextWatcherID
	l.nextWatcherID++
	l.watchers[id] = changed
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(l.watchers, id)
	}, nil
}

// subscribeToMembers subscribes to changes of the list and retries until it succeeds or the coordinator is
// closed. nacos-sdk-go subscribes again after a reconnect.
func (c *Coordinator) subscribeToMembers(l *memberList) {
	for {
		client, err := c.namingClient.Get(c.ctx)
		if err == nil {
			_, err = attempt.Run(c.ctx, func() (func(), error) {
				return client.Follow(c.group, l.name, func() { c.notifyWatchers(l) })
			})
		}
		if err == nil {
			c.notifyWatchers(l) // report changes from before the subscription
			return
		}
		if !pause.For(c.ctx, subscribeRetryDelay) {
			return
		}
	}
}

func (c *Coordinator) notifyWatchers(l *memberList) {
	c.mu.Lock()
	calls := slices.Collect(maps.Values(l.watchers))
	c.mu.Unlock()
	for _, call := range calls {
		call()
	}
}
