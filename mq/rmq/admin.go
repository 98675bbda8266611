package rmq

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Admin creates topics and consumer groups on the brokers of a RocketMQ cluster. Its methods may be
// called concurrently. Managed RocketMQ services may refuse these requests from clients; create
// topics and groups in their console instead.
type Admin struct {
	cluster     *remoting.Cluster
	checkpoints *checkpoints
}

// NewAdmin returns an Admin for the cluster of the name servers, given as in [Config.NameServers].
// Close it after use.
func NewAdmin(nameServers []string, credentials primitive.Credentials) (*Admin, error) {
	return OpenAdmin(AdminConfig{NameServers: nameServers, Credentials: credentials})
}

// AdminConfig contains the settings of an [Admin].
type AdminConfig struct {
	// NameServers contains addresses as in [Config.NameServers].
	NameServers []string
	// Credentials are used for brokers with access control.
	Credentials primitive.Credentials
	// TLS is the configuration for name servers and brokers that use TLS; nil: no TLS.
	TLS *tls.Config
	// Namespace is the instance of a managed RocketMQ 5, as in the Config of package rmq5; empty: none.
	// The namespace of consumer.WithNamespace is part of the names instead.
	Namespace string
}

// OpenAdmin is [NewAdmin] with all settings.
func OpenAdmin(c AdminConfig) (*Admin, error) {
	nameServers, err := remoting.ParseNameServers(c.NameServers...)
	if err != nil {
		return nil, fmt.Errorf("RocketMQ needs a name server: %w", err)
	}
	cluster := remoting.NewCluster(nameServers, remoting.Options{Credentials: remotingCredentials(c.Credentials), TLS: c.TLS, Namespace: c.Namespace})
	return &Admin{cluster: cluster, checkpoints: &checkpoints{byBroker: map[remoting.Broker]*remoting.Checkpoints{}}}, nil
}

func remotingCredentials(c primitive.Credentials) remoting.Credentials {
	return remoting.Credentials{AccessKey: c.AccessKey, SecretKey: c.SecretKey, SecurityToken: c.SecurityToken}
}

// Close closes the connections.
func (a *Admin) Close() { a.cluster.Close() }

// EnsureTopic creates a topic with the given number of queues on each broker that does not have it.
func (a *Admin) EnsureTopic(ctx context.Context, topic string, queues int) error {
	brokers, err := a.listBrokers(ctx)
	if err != nil {
		return err
	}
	return a.cluster.EnsureTopic(ctx, brokers, topic, queues)
}

func (a *Admin) listBrokers(ctx context.Context) ([]remoting.Broker, error) {
	brokers, err := a.cluster.Brokers(ctx, "")
	if err == nil && len(brokers) == 0 {
		err = errors.New("no broker is registered at the name server")
	}
	return brokers, err
}

// EnsureGroup creates a consumer group on each broker that does not have it.
func (a *Admin) EnsureGroup(ctx context.Context, group string) error {
	brokers, err := a.listBrokers(ctx)
	if err != nil {
		return err
	}
	return a.cluster.EnsureGroup(ctx, brokers, group, "")
}

// Prepare creates the coloured groups of subscriptions on all brokers of the topic, with the
// settings of the base group. The base group must exist. A coloured group that has never read the
// topic begins at the end of each queue, because the base group owns the existing messages.
//
// Call Prepare before you open a subscription with [mq.History.Open], so that the groups miss no
// message of the new epoch. The groups read queues that are added later from the beginning, because
// they may own messages in them. Repeated calls change nothing.
func (a *Admin) Prepare(ctx context.Context, subs ...mq.Subscription) error {
	for _, sub := range subs {
		if err := a.prepare(ctx, sub); err != nil {
			return fmt.Errorf("prepare subscription %s: %w", sub, err)
		}
	}
	return nil
}

func (a *Admin) prepare(ctx context.Context, sub mq.Subscription) error {
	for _, color := range sdk.Colors { // check all names before the first change
		if err := remoting.CheckGroupName(mq.GroupOf(sub.Group, color)); err != nil {
			return err
		}
	}
	route, err := a.cluster.Route(ctx, sub.Topic)
	if err != nil {
		return err
	}
	if missing, err := a.cluster.BrokersWithoutGroup(ctx, route.Brokers, sub.Group); err == nil && len(missing) > 0 {
		return fmt.Errorf("%w: %s on broker %s; start the consumers of the group first, or create the group", mq.ErrNoGroup, sub.Group, missing[0].Name)
	}
	for _, color := range sdk.Colors {
		group := mq.GroupOf(sub.Group, color)
		forbidden, err := a.ensureGroup(ctx, route.Brokers, group, sub.Group)
		if err != nil {
			return err
		}
		if err := a.initOffsets(ctx, group, route.Queues); err != nil {
			return errors.Join(err, forbidden)
		}
	}
	return nil
}

// ensureGroup creates a consumer group and its retry topic, with the settings of the group like.
// Without this call, the first retry creates the topic, and members read retries up to 20 s later.
//
// forbidden is the error of a broker that does not allow clients to create groups. The operator is
// expected to create the group on such a broker. The caller returns forbidden together with the
// error of the first commit that fails because the group is missing.
func (a *Admin) ensureGroup(ctx context.Context, brokers []remoting.Broker, group, like string) (forbidden, err error) {
	if err := remoting.CheckGroupName(group); err != nil {
		return nil, err
	}
	if err := a.cluster.EnsureGroup(ctx, brokers, group, like); remoting.IsForbidden(err) {
		forbidden = err
	} else if err != nil {
		return nil, err
	}
	err = a.cluster.EnsureRetryTopic(ctx, brokers, group)
	if remoting.IsForbidden(err) && !errors.Is(err, remoting.ErrTooFewRetryQueues) {
		return errors.Join(forbidden, err), nil
	}
	return forbidden, err
}

// initOffsets commits the end of each queue for a group that has read none of them. If the group has read
// a queue, it was prepared before. The other queues are then new, or the earlier call was
// interrupted and the group skips their messages one by one.
func (a *Admin) initOffsets(ctx context.Context, group string, queues []remoting.Queue) error {
	// Read the ends first: a group that has read no queue now owns no message before them.
	ends, err := a.readQueueEnds(ctx, queues)
	if err != nil {
		return err
	}
	for _, q := range queues {
		if read, err := a.cluster.HasOffset(ctx, group, q); err != nil || read {
			return err
		}
	}
	return a.commitOffsets(ctx, group, ends)
}

// Skip moves the coloured groups of subscriptions to the end of each queue, so that they read only
// new messages. Use it for groups that own none of the existing messages, such as groups of an
// earlier migration that were retired: they would otherwise read all messages since then only to
// skip them. Skip does not move a group that has members: another operator has prepared it in the
// meantime, and it may already own messages.
func (a *Admin) Skip(ctx context.Context, subs ...mq.Subscription) error {
	for _, sub := range subs {
		route, err := a.cluster.Route(ctx, sub.Topic)
		for _, color := range sdk.Colors {
			if err == nil {
				err = a.skipToEnd(ctx, mq.GroupOf(sub.Group, color), route)
			}
		}
		if err != nil {
			return fmt.Errorf("skip the existing messages of subscription %s: %w", sub, err)
		}
	}
	return nil
}

func (a *Admin) skipToEnd(ctx context.Context, group string, route *remoting.Route) error {
	ends, err := a.readQueueEnds(ctx, route.Queues) // before the check, as in initOffsets
	if err != nil {
		return err
	}
	members, err := a.cluster.Members(ctx, route.Brokers, group)
	if err != nil || len(members) > 0 {
		return err
	}
	return a.commitOffsets(ctx, group, ends)
}

func (a *Admin) readQueueEnds(ctx context.Context, queues []remoting.Queue) (ends map[remoting.Queue]int64, err error) {
	ends = make(map[remoting.Queue]int64, len(queues))
	for _, q := range queues {
		if ends[q], err = a.cluster.MaxOffset(ctx, q); err != nil {
			return nil, err
		}
	}
	return ends, nil
}

func (a *Admin) commitOffsets(ctx context.Context, group string, ends map[remoting.Queue]int64) error {
	for q, end := range ends {
		if err := a.cluster.CommitOffset(ctx, group, q, end); err != nil {
			return err
		}
	}
	return nil
}

// CreateGroups implements [mq.GroupCreator], with the connections and the rights of the consumer.
func (d *Driver) CreateGroups(ctx context.Context, brokers []string, subs ...mq.Subscription) error {
	a := &Admin{cluster: d.cluster}
	var live []remoting.Broker
	for _, topic := range append(d.Topics(), remoting.RetryTopic(d.config.Group)) {
		route, err := d.cluster.Route(ctx, topic)
		if err == nil {
			live = append(live, route.Brokers...)
		} else if !errors.Is(err, remoting.ErrNoTopic) {
			return err
		}
	}
	for _, name := range brokers {
		if !slices.ContainsFunc(live, func(b remoting.Broker) bool { return b.Name == name }) {
			return fmt.Errorf("broker %s is unavailable", name)
		}
	}
	if err := a.Prepare(ctx, subs...); err != nil {
		return err
	}
	return a.Skip(ctx, subs...)
}
