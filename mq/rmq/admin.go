package rmq

import (
	"context"
	"crypto/tls"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/provision"
)

// Admin creates topics and consumer groups on the brokers of a RocketMQ cluster. Its methods may be
// called concurrently. Managed RocketMQ services may refuse these requests from clients; create
// topics and groups in their console instead.
type Admin struct {
	cluster     *remoting.Cluster
	groups      provision.Groups
	checkpoints *checkpoints
	timers      *timerMessages
}

// NewAdmin returns an Admin for the cluster of the name servers, given as in [Config.NameServers].
// Close it after use.
func NewAdmin(nameServers []string, credentials primitive.Credentials) (*Admin, error) {
	return OpenAdmin(AdminConfig{NameServers: nameServers, Credentials: credentials})
}

// AdminConfig contains the settings of an [Admin].
type AdminConfig struct {
	// NameServers contains addresses as in [Config.NameServers]. If the consumers use proxies of RocketMQ 5 in
	// cluster mode, it must contain the remoting ports of these proxies: only they know the members.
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
		return nil, textNeedsNameServer.NewError(err)
	}
	cluster := remoting.NewAdminCluster(nameServers, remoting.Options{Credentials: remotingCredentials(c.Credentials), TLS: c.TLS, Namespace: c.Namespace})
	return &Admin{
		cluster: cluster, groups: provision.Groups{Cluster: cluster}, checkpoints: &checkpoints{byBroker: map[remoting.Broker]*remoting.Checkpoints{}},
		timers: &timerMessages{nextOffsets: map[string]int64{}, waiting: map[timerPosition]timerMessage{}},
	}, nil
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
		err = textNoBroker.NewError()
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
	return a.groups.Prepare(ctx, subs...)
}

// Skip moves the coloured groups of subscriptions to the end of each queue, so that they read only
// new messages. Use it for groups that own none of the existing messages, such as groups of an
// earlier migration that were retired: they would otherwise read all messages since then only to
// skip them. Skip does not move a group that has members: another operator has prepared it in the
// meantime, and it may already own messages.
func (a *Admin) Skip(ctx context.Context, subs ...mq.Subscription) error {
	return a.groups.Skip(ctx, subs...)
}

// CreateGroups implements [mq.GroupCreator], with the connections and the rights of the consumer.
func (d *Driver) CreateGroups(ctx context.Context, brokers []string, subs ...mq.Subscription) error {
	return provision.Groups{Cluster: d.cluster}.Create(ctx, append(d.Topics(), remoting.RetryTopic(d.config.Group)), brokers, subs...)
}

// CopySettings implements [mq.SettingsCopier], with the connections and the rights of the consumer.
func (d *Driver) CopySettings(ctx context.Context, subs ...mq.Subscription) error {
	return provision.Groups{Cluster: d.cluster}.CopySettings(ctx, subs...)
}

// RepairGroups implements [mq.GroupRepairer], with the connections and the rights of the consumer.
func (d *Driver) RepairGroups(ctx context.Context, groups []string, mustReread bool) []inventory.MissingGroup {
	return d.repairer.Repair(ctx, d.Topics(), groups, mustReread)
}
