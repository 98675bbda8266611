package rmq

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

var _ progress.Source = (*member)(nil)

// Positions implements [progress.Source].
func (m *member) Positions(ctx context.Context) (all []progress.Position, err error) {
	if m.loop.IsLeaving() {
		return nil, nil
	}
	own := m.loop.Positions()
	for _, sub := range m.subscriptions {
		queues := m.driver.routes.queuesOf(sub.topic)
		hasOwnQueue := slices.ContainsFunc(queues, func(q remoting.Queue) bool { return own[q].State != progress.Elsewhere })
		for _, q := range queues {
			p := own[q]
			p.Queue = progress.QueueID(q)
			if !hasOwnQueue && !m.driver.settings.isBroadcasting {
				p.State = progress.Shared
				if p.Next, _, err = m.driver.cluster.NextOffset(ctx, m.group, q); err != nil {
					return nil, err
				}
			}
			all = append(all, p)
		}
	}
	return all, nil
}

// QueueEnd implements [progress.Source].
func (m *member) QueueEnd(ctx context.Context, q progress.QueueID) (int64, error) {
	return m.driver.cluster.MaxOffset(ctx, remoting.Queue(q))
}

// queuesOf returns the queues in the last good route of a topic, or nil.
func (k *knownRoutes) queuesOf(topic string) []remoting.Queue {
	k.mu.Lock()
	defer k.mu.Unlock()
	if route := k.byTopic[topic]; route != nil {
		return route.Queues
	}
	return nil
}
