package rmq

import (
	"context"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// resolveInterval is the interval at which a resolver is asked for the name servers.
const resolveInterval = 30 * time.Second

// Run joins the groups of the driver's subscriptions by the traffic rules and the history, see
// [mq.Run]. It closes the driver when the client shuts down. Add subscriptions before; Run returns
// an error if there are none, or if the driver already runs. The driver waits in the background
// for missing topics and unavailable name servers.
func (d *Driver) Run(history *mq.Follower, opts ...mq.RunnerOption) (*mq.Runner, error) {
	switch {
	case len(d.Topics()) == 0:
		return nil, fmt.Errorf("group %s has no subscription; call Subscribe before Run", d.config.Group)
	case !d.follower.CompareAndSwap(nil, history):
		return nil, fmt.Errorf("the driver of group %s is already running; call Run only once", d.config.Group)
	}
	return d.run(history, opts), nil
}

func (d *Driver) run(history *mq.Follower, opts []mq.RunnerOption) *mq.Runner {
	d.follower.Store(history)
	d.mu.Lock()
	d.hasJoined = true
	for topic := range d.optionalTopics { // from now on, a missing topic must not stop the others
		d.optionalTopics[topic] = true
	}
	d.mu.Unlock()
	d.pinStartOffsets()
	if d.settings.resolver != nil {
		d.background.Go(d.followResolver)
	}
	if limit := d.settings.leaveLimit; limit > 0 {
		opts = append([]mq.RunnerOption{mq.WithLeaveLimit(limit)}, opts...)
	}
	client := d.messages.client()
	client.OnShutdown(sdk.StopClients, "rocketmq "+d.config.Group, func(context.Context) error { return d.Close() })
	return mq.Run(client, history, d.config.Group, d.Topics(), d, opts...)
}

// followResolver updates the name servers until the driver is closed. It keeps the previous ones
// while the resolver returns none.
func (d *Driver) followResolver() {
	for pause.For(d.ctx, d.resolveInterval) {
		if names, err := remoting.ParseNameServers(d.settings.resolver.Resolve()...); err == nil {
			d.cluster.SetNameServers(names)
		}
	}
}
