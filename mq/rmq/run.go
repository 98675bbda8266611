package rmq

import (
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Run joins the groups of the driver's subscriptions by the traffic rules and the history, see
// [mq.Run]. It closes the driver when the client shuts down. Add subscriptions before; Run returns
// an error if there are none, or if the driver already runs.
func (d *Driver) Run(history *mq.Follower, opts ...mq.RunnerOption) (*mq.Runner, error) {
	if err := d.begin(history); err != nil {
		return nil, fmt.Errorf("group %s %w", d.config.Group, err)
	}
	client := d.messages.client()
	client.OnShutdown(sdk.StopClients, "rocketmq "+d.config.Group, func(context.Context) error { return d.Close() })
	return mq.Run(client, history, d.config.Group, d.Topics(), d, opts...), nil
}

var (
	errRuns  = errors.New("already runs")
	errEmpty = errors.New("runs without a subscription")
)

// begin ends the time for subscriptions. It returns an error if the driver cannot run.
func (d *Driver) begin(history *mq.Follower) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.running:
		return errRuns
	case len(d.subscriptions) == 0:
		return errEmpty
	}
	d.running, d.joined = true, true
	d.follower.Store(history)
	return nil
}
