package world

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/report/progress"
)

var _, _ progress.Source = (*feedMember)(nil), (*member)(nil)

func (m *feedMember) Positions(context.Context) (all []progress.Position, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	members := m.liveMembers()
	for id, q := range m.queues {
		p := progress.Position{Queue: progress.QueueID{Topic: feedTopic, ID: id}, Next: q.handled}
		isAssigned := len(members) > 0 && members[id%len(members)] == m
		switch {
		case q.holder == m, isAssigned && q.hasFailed:
			p.State = progress.Busy
		case isAssigned && q.holder == nil && !q.isReferred:
			p.State = progress.Reading
		}
		all = append(all, p)
	}
	return all, nil
}

func (m *feedMember) QueueEnd(_ context.Context, id progress.QueueID) (int64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	q := &m.queues[id.ID]
	return q.handled + int64(len(q.waiting)), nil
}

func (m *member) Positions(context.Context) (all []progress.Position, err error) {
	err = m.withGroup(m.group, func(g *consumerGroup) {
		for topic := range m.topics {
			next := m.broker.sent[topic] - int64(len(g.queueOf(topic).messages))
			all = append(all, progress.Position{Queue: progress.QueueID{Topic: topic}, State: progress.Shared, Next: next})
		}
	})
	return all, err
}

func (m *member) QueueEnd(_ context.Context, id progress.QueueID) (int64, error) {
	m.broker.mu.Lock()
	defer m.broker.mu.Unlock()
	return m.broker.sent[id.Topic], nil
}
