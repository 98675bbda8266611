package rmqwire

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/sql92"
)

// group is a consumer group with its offsets and members.
type group struct {
	name               string
	settings           *groupSettings // nil: the group does not exist, but some of its data remains
	offsets            map[queueKey]int64
	resetOffsets       map[queueKey]int64 // offsets that an operator has set, until the next pull
	members            map[peer]*member
	membersInJoinOrder []peer // members in the order in which they joined
	subscriptions      map[string]subscription
	consumeType        string // from the heartbeats: CONSUME_PASSIVELY …
	messageModel       string
	consumeFromWhere   string
}

type member struct {
	clientID      string
	lastHeartbeat time.Time // time of the last heartbeat, on the machine's clock
}

// subscription is a group's subscription to a topic.
type subscription struct {
	Topic           string          `json:"topic"`
	Expression      string          `json:"subString"`
	ExpressionType  string          `json:"expressionType"`
	Version         int64           `json:"subVersion"`
	TagSet          json.RawMessage `json:"tagsSet,omitempty"` // the client's analysis of Text, for consoles
	CodeSet         json.RawMessage `json:"codeSet,omitempty"`
	ClassFilterMode bool            `json:"classFilterMode"`
	tags            []string        // nil: all tags
	sql             *sql92.Expression
	compileErr      error // why the expression is invalid
}

// compile parses the tags of an expression such as "a || b", or compiles an SQL expression.
func (s subscription) compile() subscription {
	s.tags, s.sql, s.compileErr = nil, nil, nil
	if s.usesSQL() {
		s.sql, s.compileErr = sql92.Compile(s.Expression)
		return s
	}
	if text := strings.TrimSpace(s.Expression); text == "" || text == "*" {
		return s
	}
	for tag := range strings.SplitSeq(s.Expression, "||") {
		if tag = strings.TrimSpace(tag); tag != "" {
			s.tags = append(s.tags, tag)
		}
	}
	return s
}

func (s subscription) usesSQL() bool { return s.ExpressionType != "" && s.ExpressionType != "TAG" }

func (s subscription) matches(m *message) bool {
	if s.sql != nil {
		return s.sql.Matches(m.properties.toMap())
	}
	return s.tags == nil || slices.Contains(s.tags, m.properties.get(propTags))
}

type heartbeat struct {
	ClientID  string `json:"clientID"`
	Consumers []struct {
		Group            string         `json:"groupName"`
		ConsumeType      string         `json:"consumeType"`
		MessageModel     string         `json:"messageModel"`
		ConsumeFromWhere string         `json:"consumeFromWhere"`
		Subscriptions    []subscription `json:"subscriptionDataSet"`
	} `json:"consumerDataSet"`
	Producers []struct {
		Group string `json:"groupName"`
	} `json:"producerDataSet"`
}

// getOrAutoCreateGroup returns a group. It creates a missing group if the broker is configured to do so. It
// returns nil if there is no group or if it is hidden.
func (b *Broker) getOrAutoCreateGroup(name string) *group {
	if b.faults.isGroupHidden(name) {
		return nil
	}
	if g := b.groups[name]; g != nil && g.settings != nil {
		return g
	}
	if b.opts.NoAutoGroups || !isValidName(name) {
		return nil
	}
	return b.ensureGroup(name)
}

// ensureGroup creates a group if it does not exist.
func (b *Broker) ensureGroup(name string) *group {
	g := b.groupData(name)
	if g.settings == nil {
		g.settings = newGroupSettings(name)
	}
	return g
}

// groupData returns the data of a group, whether the group exists or not.
func (b *Broker) groupData(name string) *group {
	g := b.groups[name]
	if g == nil {
		g = &group{
			name: name, offsets: map[queueKey]int64{}, resetOffsets: map[queueKey]int64{}, members: map[peer]*member{},
			subscriptions: map[string]subscription{},
		}
		b.groups[name] = g
	}
	return g
}

// committedOffset returns the committed offset of a group, or -1 if there is none. g may be nil.
func (g *group) committedOffset(key queueKey) int64 {
	if g != nil {
		if offset, ok := g.offsets[key]; ok {
			return offset
		}
	}
	return -1
}

// handleHeartbeat registers a client's consumers and producers. It ignores missing groups, as a real
// broker does.
func (b *Broker) handleHeartbeat(p peer, c *remoting.Command) *remoting.Command {
	var beat heartbeat
	if err := json.Unmarshal(c.Body, &beat); err != nil {
		return errorAnswer(remoting.CodeSystemError, "heartbeat: %v", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !p.isAlive() {
		return newAnswer(remoting.CodeSuccess)
	}
	b.clientIDs[p] = beat.ClientID
	for _, consumer := range beat.Consumers {
		g := b.getOrAutoCreateGroup(consumer.Group)
		if g == nil {
			continue
		}
		if b.topics[retryPrefix+g.name] == nil {
			b.setTopic(retryPrefix+g.name, g.settings.RetryQueueCount, permReadWrite)
		}
		g.consumeType, g.messageModel, g.consumeFromWhere = consumer.ConsumeType, consumer.MessageModel, consumer.ConsumeFromWhere
		joined := g.join(p, beat.ClientID)
		if changed := g.subscribe(consumer.Subscriptions); joined || changed {
			b.notifyMembersChanged(g)
		}
	}
	for _, producer := range beat.Producers {
		if all := b.producers[producer.Group]; !slices.Contains(all, p) {
			b.producers[producer.Group] = append(all, p)
			b.replyPeers[beat.ClientID] = p // only for a new member, as on a real broker
		}
	}
	return newAnswer(remoting.CodeSuccess)
}

// join adds or updates a member and reports whether it is new.
func (g *group) join(p peer, clientID string) bool {
	m := g.members[p]
	joined := m == nil
	if joined {
		m = &member{}
		g.members[p] = m
		g.membersInJoinOrder = append(g.membersInJoinOrder, p)
	}
	m.clientID, m.lastHeartbeat = clientID, time.Now()
	return joined
}

// subscribe stores the newest subscriptions and reports whether the set of topics has changed.
func (g *group) subscribe(subs []subscription) (changed bool) {
	named := map[string]bool{}
	for _, s := range subs {
		named[s.Topic] = true
		old, known := g.subscriptions[s.Topic]
		if !known || s.Version > old.Version {
			g.subscriptions[s.Topic] = s.compile()
		}
		changed = changed || !known
	}
	for topic := range g.subscriptions {
		if !named[topic] {
			delete(g.subscriptions, topic)
			changed = true
		}
	}
	return changed
}

// notifyMembersChanged sends all members of a group the notification that the members have changed.
func (b *Broker) notifyMembersChanged(g *group) {
	if g.settings != nil && !g.settings.NotifyChanges {
		return
	}
	for _, p := range g.membersInJoinOrder {
		p.send(&remoting.Command{
			Code: remoting.ReqNotifyIDsChanged, Language: remoting.Language, Version: remoting.Version, Flag: remoting.FlagOneWay,
			Fields: map[string]string{"consumerGroup": g.name},
		})
	}
}

// removeMember removes a member and reports whether p was one.
func (g *group) removeMember(p peer) bool {
	if g.members[p] == nil {
		return false
	}
	delete(g.members, p)
	g.membersInJoinOrder = slices.DeleteFunc(g.membersInJoinOrder, func(o peer) bool { return o == p })
	if len(g.members) == 0 {
		clear(g.subscriptions)
	}
	return true
}

// removePeer removes a closed connection and notifies the other members of its groups.
func (b *Broker) removePeer(p peer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.clientIDs, p)
	maps.DeleteFunc(b.replyPeers, func(_ string, o peer) bool { return o == p })
	for group := range b.producers {
		b.removeProducer(group, p)
	}
	for _, g := range b.groups {
		if g.removeMember(p) {
			b.notifyMembersChanged(g)
		}
	}
	for key, pulls := range b.waitingPulls {
		for h := range pulls {
			if h.peer == p {
				b.removeWaitingPull(key, h)
			}
		}
	}
}

func (b *Broker) unregisterClient(p peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	if g := b.groups[c.Fields["consumerGroup"]]; g != nil && g.removeMember(p) {
		b.notifyMembersChanged(g)
	}
	if group := c.Fields["producerGroup"]; len(b.producers[group]) > 0 {
		b.removeProducer(group, p)
		delete(b.replyPeers, c.Fields["clientID"]) // even if the client has other groups, as on a real broker
	}
	return newAnswer(remoting.CodeSuccess)
}

// removeProducer removes a producer from a group.
func (b *Broker) removeProducer(group string, p peer) {
	b.producers[group] = slices.DeleteFunc(b.producers[group], func(o peer) bool { return o == p })
	if len(b.producers[group]) == 0 {
		delete(b.producers, group)
	}
}

// removeAllMembers removes all members of a group without notifying them.
func (b *Broker) removeAllMembers(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if g := b.groups[name]; g != nil {
		for _, p := range slices.Clone(g.membersInJoinOrder) {
			g.removeMember(p)
		}
	}
}

// silentMembers returns the members without a heartbeat during the given time.
func (b *Broker) silentMembers(limit time.Duration) (all []peer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, g := range b.groups {
		for p, m := range g.members {
			if time.Since(m.lastHeartbeat) > limit {
				all = append(all, p)
			}
		}
	}
	return all
}

// clientIDs returns the client IDs of the members. A client with two connections occurs twice.
func (g *group) clientIDs() []string {
	ids := make([]string, 0, len(g.membersInJoinOrder))
	for _, p := range g.membersInJoinOrder {
		ids = append(ids, g.members[p].clientID)
	}
	return ids
}

func (b *Broker) getConsumerList(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := c.Fields["consumerGroup"]
	if g := b.groups[name]; g != nil && len(g.membersInJoinOrder) > 0 {
		return jsonAnswer(map[string]any{"consumerIdList": g.clientIDs()})
	}
	return errorAnswer(remoting.CodeSystemError, "no consumer for this group, %s", name)
}

// connection describes a client for consoles.
type connection struct {
	ClientAddr string `json:"clientAddr"`
	ClientID   string `json:"clientId"`
	Language   string `json:"language"`
	Version    int    `json:"version"`
}

func (b *Broker) connectionInfo(p peer) connection {
	return connection{p.addr(), b.clientIDs[p], remoting.Language, remoting.Version}
}

// getProducerConnections returns the producers of a group.
func (b *Broker) getProducerConnections(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := c.Fields["producerGroup"]
	var all []connection
	for _, p := range b.producers[name] {
		all = append(all, b.connectionInfo(p))
	}
	if all == nil {
		return errorAnswer(remoting.CodeSystemError, "the producer group[%s] not exist", name)
	}
	return jsonAnswer(map[string]any{"connectionSet": all})
}

// getConsumerConnections returns the members of a group and their subscriptions.
func (b *Broker) getConsumerConnections(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := c.Fields["consumerGroup"]
	g := b.groups[name]
	if g == nil || len(g.membersInJoinOrder) == 0 {
		return errorAnswer(remoting.CodeConsumerOffline, "the consumer group[%s] not online", name)
	}
	var all []connection
	for _, p := range g.membersInJoinOrder {
		all = append(all, b.connectionInfo(p))
	}
	return jsonAnswer(map[string]any{
		"connectionSet": all, "subscriptionTable": g.subscriptions,
		"consumeType": g.consumeType, "messageModel": g.messageModel, "consumeFromWhere": g.consumeFromWhere,
	})
}
