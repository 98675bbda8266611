package remoting

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// ErrNoTopic means that the topic does not exist on the name servers.
var ErrNoTopic = message.DeclareError("broker.no-topic", "no such topic")

// ErrNoGroup means that a consumer group does not exist on a broker.
var ErrNoGroup = message.DeclareError("broker.no-group", "no such consumer group")

// Cluster sends requests to the brokers of a RocketMQ cluster, which it finds through name servers.
// Its methods may be called concurrently.
type Cluster struct {
	client       *Client
	usesProxies  bool        // nameServerAddrs contains proxies instead of name servers
	isAdmin      bool        // see [NewAdminCluster]
	hasSeenProxy atomic.Bool // the last route came from a proxy
	usedGroups   sync.Map    // has a key of type brokerGroup for each group that [Cluster.MissingGroups] need not look up in a list

	mu              sync.Mutex
	nameServerAddrs []string          // replaced, never changed; the last one that has answered is the first
	masterAddrs     map[string]string // last known address of each master, by the name of the broker
}

// NewCluster returns the cluster of the name servers, given as host:port. They are asked in this
// order until one answers. Call Close after use.
func NewCluster(nameServers []string, options Options) *Cluster {
	return &Cluster{client: NewClient(options), nameServerAddrs: nameServers, masterAddrs: map[string]string{}}
}

// NewProxiedCluster returns the cluster behind proxies. Each proxy answers for all brokers. All requests
// go to the proxies, because the brokers' own addresses may be unreachable with this protocol.
func NewProxiedCluster(proxies []string, options Options) *Cluster {
	c := NewCluster(proxies, options)
	c.usesProxies = true
	return c
}

// SetNameServers replaces the name servers.
func (c *Cluster) SetNameServers(names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Equal(slices.Sorted(slices.Values(names)), slices.Sorted(slices.Values(c.nameServerAddrs))) {
		c.nameServerAddrs = names
	}
}

func (c *Cluster) nameServers() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nameServerAddrs
}

// preferNameServer moves a name server to the front, so that later requests do not wait for the others.
func (c *Cluster) preferNameServer(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.nameServerAddrs, addr); i > 0 {
		c.nameServerAddrs = slices.Concat(c.nameServerAddrs[i:], c.nameServerAddrs[:i])
	}
}

// Close closes all connections.
func (c *Cluster) Close() { c.client.Close() }

// Route returns the route of a topic. The error wraps [ErrNoTopic] if the topic does not exist. If
// no name server answers, the error contains their addresses.
func (c *Cluster) Route(ctx context.Context, topic string) (*Route, error) {
	answer, by, err := c.callNameServers(ctx, ReqGetRoute, map[string]string{"topic": topic, "acceptStandardJsonOnly": "true"})
	if HasCode(err, CodeTopicMissing) {
		return c.findUnlistedTopic(ctx, topic)
	}
	if err != nil {
		return nil, textRouteUnread.NewError(topic, err)
	}
	route, err := parseRoute(topic, answer.Body)
	if err != nil {
		return nil, textRouteUnparsed.NewError(topic, err)
	}
	c.hasSeenProxy.Store(isProxyAnswer(answer))
	if c.usesProxies || c.isAdmin && isProxyAnswer(answer) {
		for i := range route.Brokers {
			route.Brokers[i].Addr = by
		}
	}
	c.AddBrokers(route.Brokers)
	return route, nil
}

// Brokers returns the master brokers of a cluster; "" stands for all clusters.
func (c *Cluster) Brokers(ctx context.Context, cluster string) ([]Broker, error) {
	answer, _, err := c.callNameServers(ctx, ReqGetCluster, nil)
	if errors.Is(err, errEmptyNameServer) {
		return nil, nil
	}
	if HasCode(err, CodeNotSupported) {
		return c.listBrokersBehindProxy(ctx, cluster)
	}
	if err != nil {
		return nil, textBrokersUnlisted.NewError(err)
	}
	var body struct {
		Brokers map[string]brokerBody `json:"brokerAddrTable"`
	}
	if err := json.Unmarshal(quoteNumericKeys(answer.Body), &body); err != nil {
		return nil, textBrokersUnlisted.NewError(err)
	}
	var raw []brokerBody
	for _, b := range body.Brokers {
		if cluster == "" || b.Cluster == cluster {
			raw = append(raw, b)
		}
	}
	all := masterBrokers(raw)
	c.AddBrokers(all)
	return all, nil
}

// AddBrokers stores the addresses of brokers that were found in another way than by [Cluster.Route] or
// [Cluster.Brokers].
func (c *Cluster) AddBrokers(brokers []Broker) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range brokers {
		c.masterAddrs[b.Name] = b.Addr
	}
}

// BrokerNames returns the names of all brokers that the cluster has seen, sorted.
func (c *Cluster) BrokerNames() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.masterAddrs))
}

// masterAddr returns the address of the queue's broker. It prefers the last known address, so that a
// commit does not depend on the name servers.
func (c *Cluster) masterAddr(ctx context.Context, q Queue) (string, error) {
	c.mu.Lock()
	addr := c.masterAddrs[q.Broker]
	c.mu.Unlock()
	if addr != "" {
		return addr, nil
	}
	route, err := c.Route(ctx, q.Topic)
	if err != nil {
		return "", err
	}
	for _, b := range route.Brokers {
		if b.Name == q.Broker {
			return b.Addr, nil
		}
	}
	return "", textNoMaster.NewError(q.Broker)
}

// callForQueue sends a request for a queue.
func (c *Cluster) callForQueue(ctx context.Context, q Queue, code int, more map[string]string) (*Command, error) {
	answer, err := func() (*Command, error) {
		addr, err := c.masterAddr(ctx, q)
		if err != nil {
			return nil, err
		}
		// bname is required by proxies.
		fields := map[string]string{"topic": q.Topic, "queueId": strconv.Itoa(q.ID), "bname": q.Broker}
		maps.Copy(fields, more)
		return c.client.Call(ctx, addr, code, fields, nil)
	}()
	if err != nil {
		return nil, textAboutQueue.NewError(q.ID, q.Topic, q.Broker, err)
	}
	return answer, nil
}
