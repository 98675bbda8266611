package rmqwire

import (
	"maps"
	"slices"
)

// Queue identifies a queue.
type Queue struct {
	Topic string
	ID    int
}

// Message is a stored message.
type Message struct {
	Queue      Queue
	Offset     int64 // in its queue
	ID         string
	Body       []byte
	Properties map[string]string
	// Reconsumed is the number of times that the message has been sent back.
	Reconsumed int
	// Born and Stored are milliseconds since 1970, by the clock of the producer and of the server.
	Born, Stored int64
}

// Member is a member of a consumer group.
type Member struct {
	ClientID string
	Addr     string
}

// Name returns the broker's name.
func (b *Broker) Name() string { return b.name }

// Addr returns the broker's address as host:port.
func (b *Broker) Addr() string { return b.addr }

func newMessage(m *message) Message {
	return Message{
		Queue: Queue{m.topic, m.queue}, Offset: m.queueOffset, ID: m.id(), Body: slices.Clone(m.body),
		Properties: m.properties.toMap(), Reconsumed: int(m.reconsumeCount), Born: m.bornTimestamp, Stored: m.storeTimestamp,
	}
}

// Messages returns the messages of a topic, grouped by queue.
func (b *Broker) Messages(topic string) []Message {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.topics[topic]
	if t == nil {
		return nil
	}
	var all []Message
	for _, q := range t.queues {
		for _, m := range q.messages {
			all = append(all, newMessage(m))
		}
	}
	return all
}

// Topics returns the names of all topics except for the broker's internal ones, sorted.
func (b *Broker) Topics() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.topics)), isSystemTopic)
}

// Groups returns the names of all consumer groups, sorted.
func (b *Broker) Groups() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.groups)), func(name string) bool { return b.groups[name].settings == nil })
}

// Offsets returns the committed offsets of a group: the offset of the next message for each queue.
func (b *Broker) Offsets(group string) map[Queue]int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[Queue]int64{}
	if g := b.groups[group]; g != nil {
		for key, offset := range g.offsets {
			if t := b.topics[key.topic]; t != nil && key.queue >= len(t.queues) {
				continue // as in consoles, which show only queues that exist
			}
			all[Queue{key.topic, key.queue}] = offset
		}
	}
	return all
}

// MaxOffsets returns the offset after the last message for each queue of a topic.
func (b *Broker) MaxOffsets(topic string) map[Queue]int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[Queue]int64{}
	if t := b.topics[topic]; t != nil {
		for i, q := range t.queues {
			all[Queue{topic, i}] = q.endOffset()
		}
	}
	return all
}

// Members returns the members of a group in the order in which they joined.
func (b *Broker) Members(group string) []Member {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []Member
	if g := b.groups[group]; g != nil {
		for _, p := range g.membersInJoinOrder {
			all = append(all, Member{g.members[p].clientID, p.addr()})
		}
	}
	return all
}

// Locks returns the client IDs that hold the queue locks of a group.
func (b *Broker) Locks(group string) map[Queue]string {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[Queue]string{}
	now := b.clock.now()
	for key, l := range b.locks {
		if key.group == group && now.Sub(l.renewedAt) <= lockLifetime {
			all[Queue{key.queue.topic, key.queue.queue}] = l.clientID
		}
	}
	return all
}

// CreateTopic creates a topic, or changes its number of queues.
func (b *Broker) CreateTopic(name string, queues int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.setTopic(name, queues, permReadWrite)
}

// CreateGroup creates a consumer group.
func (b *Broker) CreateGroup(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ensureGroup(name)
}

// Trim removes the messages of a topic except for the newest keep ones of each queue, as a broker
// does with old messages.
func (b *Broker) Trim(topic string, keep int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if t := b.topics[topic]; t != nil {
		for _, q := range t.queues {
			q.trim(q.endOffset() - int64(keep))
		}
	}
}

// describeConn returns the description of a connection.
func (b *Broker) describeConn(p peer) Conn {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := Conn{Broker: b.name, Addr: p.addr(), ClientID: b.clientIDs[p]}
	for name, g := range b.groups {
		if g.members[p] != nil {
			c.Groups = append(c.Groups, name)
		}
	}
	slices.Sort(c.Groups)
	return c
}
