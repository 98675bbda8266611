package rmq5

import (
	"context"
	"errors"
	"fmt"
	"slices"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/clientid"
	"github.com/bluegreen-go/bluegreen/mq/internal/provision"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// queryBrokers returns the brokers of a topic, without duplicates.
func (d *Driver) queryBrokers(ctx context.Context, topic string) (brokers []*v2.Broker, err error) {
	proxy, err := d.proxies.clientFor(d.endpoints)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := checkStatus(proxy.QueryRoute(ctx, &v2.QueryRouteRequest{Topic: d.resource(topic), Endpoints: d.endpoints}))
	if isRefusal(err, v2.Code_TOPIC_NOT_FOUND) {
		d.lateTopics.MarkMissing(topic)
	}
	if err != nil {
		return nil, textRouteUnread.NewError(topic, err)
	}
	d.lateTopics.MarkFound(topic)
	for _, q := range answer.GetMessageQueues() {
		readable := q.GetPermission() == v2.Permission_READ || q.GetPermission() == v2.Permission_READ_WRITE
		if readable && !slices.ContainsFunc(brokers, func(b *v2.Broker) bool { return b.GetName() == q.GetBroker().GetName() }) {
			brokers = append(brokers, q.GetBroker())
		}
	}
	return brokers, nil
}

// Describe implements [mq.Describer].
func (d *Driver) Describe() mq.Subscriber {
	s := mq.Subscriber{Group: d.config.Group, Brokers: d.remoting.BrokerNames(), Selectors: map[string]mq.Selector{}, UsesProxy: true}
	s.CopiesSettings = !d.backlogCluster.IsBehindProxy()
	d.mu.Lock()
	for _, sub := range d.subscriptions {
		if d.lateTopics.IsMissing(sub.topic) {
			s.MissingTopics = append(s.MissingTopics, sub.topic)
		}
		s.Selectors[sub.topic] = mq.Selector{Expression: sub.filter.GetExpression(), IsSQL: sub.filter.GetType() == v2.FilterType_SQL}
	}
	d.mu.Unlock()
	if d.isFIFO.Load() {
		s.Mode = mq.Ordered
	}
	return s
}

// Members implements [mq.Driver].
func (d *Driver) Members(ctx context.Context, group string) (members []sdk.Caller, foreign int, err error) {
	routes, err := d.readRoutes(ctx)
	if err != nil {
		return nil, 0, fmt.Errorf("failed to list members of group %s: %w", group, err)
	}
	var brokers []remoting.Broker
	for _, r := range routes {
		brokers = append(brokers, r.Brokers...)
	}
	ids, err := d.remoting.Members(ctx, brokers, group)
	if err != nil && len(ids) == 0 { // one broker that lists members is enough
		return nil, 0, err
	}
	d.lastMembers.Observe(d.config.Group, group, ids)
	members, foreign = clientid.ParseAll(ids)
	return members, foreign, nil
}

// DiffersFrom implements [mq.SubscriptionComparer].
func (d *Driver) DiffersFrom(color sdk.Color) bool {
	return d.lastMembers.Differ(color, d.Describe().Selectors)
}

// readRoutes returns the routes of the existing topics in the remoting protocol. They lead to a proxy.
func (d *Driver) readRoutes(ctx context.Context) (routes []*remoting.Route, err error) {
	var missing error
	for _, s := range d.freezeSubscriptions() {
		switch r, err := d.remoting.Route(ctx, s.topic); {
		case errors.Is(err, remoting.ErrNoTopic):
			d.lateTopics.MarkMissing(s.topic)
			missing = err
		case err != nil:
			return nil, err
		default:
			d.lateTopics.MarkFound(s.topic)
			routes = append(routes, r)
		}
	}
	if len(routes) == 0 {
		return nil, missing
	}
	return routes, nil
}

// Backlog implements [mq.Driver]. The broker does not count messages that a member is handling.
func (d *Driver) Backlog(ctx context.Context, group string) (int64, error) {
	var topics []string
	for _, s := range d.freezeSubscriptions() {
		if d.lateTopics.IsMissing(s.topic) {
			continue
		}
		topics = append(append(topics, s.topic), remoting.ProxyRetryTopics(group, s.topic)...)
	}
	n, err := d.backlogCluster.Backlog(ctx, group, topics...)
	return n, d.explainTimeout(err)
}

// explainTimeout adds the remedy to the error of a request that a proxy has not forwarded.
func (d *Driver) explainTimeout(err error) error {
	if errors.Is(err, context.DeadlineExceeded) && d.backlogCluster == d.remoting {
		err = fmt.Errorf("%w; if the proxy runs in local mode, set Config.NameServers", err)
	}
	return err
}

// CreateGroups implements [mq.GroupCreator], with the rights of the consumer. With [Config.NameServers], the groups get
// the settings of the base group. Otherwise they must exist, or the brokers must create groups at their first use.
func (d *Driver) CreateGroups(ctx context.Context, brokers []string, subs ...mq.Subscription) error {
	return d.explainTimeout(provision.Groups{Cluster: d.backlogCluster}.Create(ctx, d.topics(), brokers, subs...))
}

// CopySettings implements [mq.SettingsCopier]. It needs [Config.NameServers].
func (d *Driver) CopySettings(ctx context.Context, subs ...mq.Subscription) error {
	return provision.Groups{Cluster: d.backlogCluster}.CopySettings(ctx, subs...)
}

// RepairGroups implements [mq.GroupRepairer]. Without [Config.NameServers], it only finds the missing groups.
func (d *Driver) RepairGroups(ctx context.Context, groups []string, mustReread bool) []inventory.MissingGroup {
	return d.repairer.Repair(ctx, d.topics(), groups, mustReread)
}

func (d *Driver) topics() (topics []string) {
	for _, s := range d.freezeSubscriptions() {
		topics = append(topics, s.topic)
	}
	return topics
}

// invalidExpression is an invalid expression that every broker refuses.
const invalidExpression = "("

// checkGroup returns an error if the broker does not have the group and will not create it. Proxies
// accept clients that join such a group without an error. So checkGroup requests messages with an
// invalid filter: the broker refuses the request either because of the filter or because the group
// is missing. The request ends with ctx, but does not have its deadline: proxies refuse short ones.
func (l *receiver) checkGroup(ctx context.Context) error {
	call, cancel := context.WithCancel(l.member.callCtx)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	msgs, err := l.receive(call, 1, &v2.FilterExpression{Type: v2.FilterType_SQL, Expression: invalidExpression})
	for _, msg := range msgs {
		l.setInvisibleDuration(l.member.callCtx, newReceipt(msg), 0)
	}
	if isRefusal(err, v2.Code_CONSUMER_GROUP_NOT_FOUND) {
		return fmt.Errorf("%w: %s on broker %s: %w", mq.ErrNoGroup, l.member.group, l.source.broker, err)
	}
	if _, refused := errors.AsType[*golang.ErrRpcStatus](err); refused {
		return nil
	}
	if err != nil {
		return errors.Join(fmt.Errorf("broker %s: %w", l.source.broker, err), context.Cause(ctx))
	}
	return nil
}
