package rmq5

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

var _ progress.Source = (*member)(nil)

// Positions implements [progress.Source]. The broker selects the queue for each request, so all members share all queues.
func (m *member) Positions(ctx context.Context) (all []progress.Position, err error) {
	d := m.driver
	for _, sub := range d.freezeSubscriptions() {
		if d.lateTopics.IsMissing(sub.topic) {
			continue
		}
		route, err := d.backlogCluster.Route(ctx, sub.topic)
		if err != nil {
			return nil, err
		}
		for _, q := range route.Queues {
			next, _, err := d.backlogCluster.NextOffset(ctx, m.group, q)
			if err != nil {
				return nil, err
			}
			all = append(all, progress.Position{Queue: progress.QueueID(q), State: progress.Shared, Next: next})
		}
	}
	return all, nil
}

// QueueEnd implements [progress.Source].
func (m *member) QueueEnd(ctx context.Context, q progress.QueueID) (int64, error) {
	return m.driver.backlogCluster.MaxOffset(ctx, remoting.Queue(q))
}
