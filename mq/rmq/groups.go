package rmq

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/clientid"
	"github.com/bluegreen-go/bluegreen/mq/internal/selector"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	_ handover.Broker    = (*Admin)(nil)
	_ handover.Inventory = (*Admin)(nil)
)

// Look implements [handover.Broker].
func (a *Admin) Look(ctx context.Context, sub mq.Subscription) ([]handover.Group, error) {
	route, err := a.cluster.Route(ctx, sub.Topic)
	if err != nil {
		return nil, err
	}
	var unfiltered []string
	probe := selector.ForOwnedMessages(nil, sub.Group, mq.GroupOf(sub.Group, sdk.Blue), sub.Topic)
	for _, b := range route.Brokers {
		if remoting.IsRefusal(a.cluster.CheckSQL(ctx, []remoting.Broker{b}, sub.Group, sub.Topic, probe)) {
			unfiltered = append(unfiltered, b.Name)
		}
	}
	var groups []handover.Group
	for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
		groups = append(groups, handover.Group{Name: mq.GroupOf(sub.Group, c), Color: c, Unfiltered: unfiltered})
	}
	return groups, a.addBrokerState(ctx, route, groups)
}

// addBrokerState adds the state on the brokers to the groups.
func (a *Admin) addBrokerState(ctx context.Context, route *remoting.Route, groups []handover.Group) error {
	queues := route.AllQueues()
	ends := make([]int64, len(queues))
	var brokers []string
	for i, q := range queues {
		brokers = append(brokers, q.Broker)
		var err error
		if ends[i], err = a.cluster.MaxOffset(ctx, q); err != nil {
			return err
		}
	}
	for i := range groups {
		g := &groups[i]
		g.Brokers = slices.Compact(slices.Clone(brokers))
		var err error
		if g.Members, err = a.readMembers(ctx, route.Brokers, g.Name); err != nil {
			return err
		}
		for i, q := range queues {
			read, err := a.readQueue(ctx, g.Name, q, ends[i])
			if err != nil {
				return err
			}
			g.Queues = append(g.Queues, read)
		}
		if g.Retries, err = a.readRetries(ctx, g.Name, route.Topic); err != nil {
			return err
		}
		if g.DeadLetters, err = a.cluster.DeadLetters(ctx, g.Name); err != nil {
			return err
		}
	}
	return a.recordBrokersWithoutGroup(ctx, route.Brokers, groups)
}

func (a *Admin) readMembers(ctx context.Context, brokers []remoting.Broker, group string) (all []handover.Member, err error) {
	ids, err := a.cluster.Members(ctx, brokers, group)
	for _, id := range ids {
		p, own := clientid.Parse(id)
		all = append(all, handover.Member{Client: id, Color: p.Color, Lane: p.Lane, Stranger: !own})
	}
	return all, err
}

// readQueue returns the progress of a group in a queue with the given end.
func (a *Admin) readQueue(ctx context.Context, group string, q remoting.Queue, end int64) (handover.Queue, error) {
	next, read, err := a.cluster.NextOffset(ctx, group, q)
	return handover.Queue{Name: queueName(q), Next: next, End: end, Unread: !read}, err
}

func queueName(q remoting.Queue) string {
	return fmt.Sprintf("queue %d of %s on %s", q.ID, q.Topic, q.Broker)
}

// readRetries returns the progress of a group in its retry queues.
func (a *Admin) readRetries(ctx context.Context, group, topic string) (all []handover.Queue, err error) {
	queues, err := a.retryQueues(ctx, group, topic)
	if err != nil {
		return nil, err
	}
	for _, q := range queues {
		end, err := a.cluster.MaxOffset(ctx, q)
		if err != nil {
			return nil, err
		}
		read, err := a.readQueue(ctx, group, q, end)
		if err != nil {
			return nil, err
		}
		all = append(all, read)
	}
	return all, nil
}

// retryQueues returns the queues for the group's messages of a topic that are retried after a
// failed handler.
func (a *Admin) retryQueues(ctx context.Context, group, topic string) (all []remoting.Queue, err error) {
	for _, name := range retryTopics(group, topic) {
		route, err := a.cluster.Route(ctx, name)
		if errors.Is(err, remoting.ErrNoTopic) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, route.AllQueues()...)
	}
	return all, nil
}

func retryTopics(group, topic string) []string {
	return append(remoting.ProxyRetryTopics(group, topic), remoting.RetryTopic(group))
}

// recordBrokersWithoutGroup records for each group the brokers that do not have it. A broker that refuses the request
// is assumed to have all groups.
func (a *Admin) recordBrokersWithoutGroup(ctx context.Context, brokers []remoting.Broker, groups []handover.Group) error {
	for _, b := range brokers {
		known, err := a.cluster.GroupNames(ctx, b)
		if remoting.IsForbidden(err) {
			continue
		}
		if err != nil {
			return err
		}
		for i := range groups {
			if g := &groups[i]; !known[g.Name] {
				g.Missing = append(g.Missing, b.Name)
			}
		}
	}
	return nil
}

// LacksTopic implements [handover.Inventory].
func (a *Admin) LacksTopic(ctx context.Context, broker, topic string) bool {
	brokers, _ := a.listBrokers(ctx) // none after an error
	return slices.ContainsFunc(brokers, func(b remoting.Broker) bool { return b.Name == broker && a.cluster.LacksTopic(ctx, b, topic) })
}

// UnattendedBacklog returns the backlog of a consumer group in all topics that it has read. It returns 0 if the
// group has a member or does not exist.
func (a *Admin) UnattendedBacklog(ctx context.Context, group string) (sum int64, err error) {
	brokers, err := a.listBrokers(ctx)
	if err != nil {
		return 0, err
	}
	if members, err := a.cluster.Members(ctx, brokers, group); err != nil || len(members) > 0 {
		return 0, err
	}
	missing, _ := a.cluster.BrokersWithoutGroup(ctx, brokers, group) // offsets may outlive their group
	var topics []string
	for _, b := range slices.DeleteFunc(brokers, func(b remoting.Broker) bool { return slices.Contains(missing, b) }) {
		read, err := a.cluster.TopicsOfGroup(ctx, b, group)
		if err != nil {
			return 0, err
		}
		topics = append(topics, read...)
	}
	slices.Sort(topics)
	for _, topic := range slices.Compact(topics) {
		n, err := a.cluster.Backlog(ctx, group, topic)
		if err != nil && !errors.Is(err, remoting.ErrNoTopic) {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}
