package remoting

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Broker is the master of a broker set, or one of [Route.Slaves].
type Broker struct {
	Cluster, Name string
	Addr          string // host:port
}

// Queue is a queue of a topic.
type Queue struct {
	Topic, Broker string
	ID            int
}

// Route contains the queues of a topic and their brokers.
type Route struct {
	Topic          string
	Queues         []Queue  // readable queues, sorted
	WritableQueues []Queue  // writable queues, sorted
	Brokers        []Broker // their brokers, sorted by name; those without a live master are omitted
	Slaves         []Broker // one slave of each broker without a live master
}

// AllQueues returns the queues that can be read or written, sorted. A queue that cannot be read now
// still keeps its messages.
func (r *Route) AllQueues() []Queue {
	all := slices.Concat(r.Queues, r.WritableQueues)
	slices.SortFunc(all, compareQueues)
	return slices.Compact(all)
}

func compareQueues(a, b Queue) int {
	return cmp.Or(cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.ID, b.ID))
}

// countQueuesOnBroker returns the number of readable queues on a broker. A nil route has none.
func (r *Route) countQueuesOnBroker(broker string) (n int) {
	if r == nil {
		return 0
	}
	for _, q := range r.Queues {
		if q.Broker == broker {
			n++
		}
	}
	return n
}

// Bits of a topic's permission.
const (
	permRead  = 4
	permWrite = 2
)

type routeBody struct {
	Queues []struct {
		Broker          string `json:"brokerName"`
		ReadQueueCount  int    `json:"readQueueNums"`
		WriteQueueCount int    `json:"writeQueueNums"`
		Perm            int    `json:"perm"`
	} `json:"queueDatas"`
	Brokers []brokerBody `json:"brokerDatas"`
	// StaticQueueMapping contains, by broker, the queues to which the queues of a static topic are mapped.
	StaticQueueMapping map[string]json.RawMessage `json:"topicQueueMappingByBroker"`
}

type brokerBody struct {
	Cluster string            `json:"cluster"`
	Name    string            `json:"brokerName"`
	Addrs   map[string]string `json:"brokerAddrs"` // by broker ID
}

// masterID is the ID of the broker that accepts commits.
const masterID = "0"

// errStaticTopic means that the topic is static: its queues have logical numbers and can move
// between brokers. Go clients treat the numbers as those of the brokers' queues, and miss messages
// when a queue moves.
var errStaticTopic = message.DeclareError("broker.static-topic", "static topics are not supported by Go clients; use an ordinary topic")

// parseRoute parses the answer of a name server.
func parseRoute(topic string, body []byte) (*Route, error) {
	var raw routeBody
	if err := json.Unmarshal(quoteNumericKeys(body), &raw); err != nil {
		return nil, err
	}
	if len(raw.StaticQueueMapping) > 0 {
		return nil, errStaticTopic
	}
	r := &Route{Topic: topic}
	add := func(to *[]Queue, broker string, n int) {
		for id := range n {
			*to = append(*to, Queue{topic, broker, id})
		}
	}
	for _, q := range raw.Queues {
		if q.Perm&permRead != 0 {
			add(&r.Queues, q.Broker, q.ReadQueueCount)
		}
		if q.Perm&permWrite != 0 {
			add(&r.WritableQueues, q.Broker, q.WriteQueueCount)
		}
	}
	slices.SortFunc(r.Queues, compareQueues)
	slices.SortFunc(r.WritableQueues, compareQueues)
	r.Brokers = masterBrokers(raw.Brokers)
	for _, b := range raw.Brokers {
		if b.Addrs[masterID] == "" && len(b.Addrs) > 0 { // all members choose the same slave, which then has their locks
			r.Slaves = append(r.Slaves, Broker{Cluster: b.Cluster, Name: b.Name, Addr: b.Addrs[slices.Min(slices.Collect(maps.Keys(b.Addrs)))]})
		}
	}
	return r, nil
}

func masterBrokers(raw []brokerBody) []Broker {
	var all []Broker
	for _, b := range raw {
		if addr := b.Addrs[masterID]; addr != "" {
			all = append(all, Broker{Cluster: b.Cluster, Name: b.Name, Addr: addr})
		}
	}
	slices.SortFunc(all, func(a, b Broker) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// quoteNumericKeys adds the missing quotes to numeric keys. Older brokers and name servers write
// {0:"127.0.0.1:10911"}.
func quoteNumericKeys(body []byte) []byte {
	out := make([]byte, 0, len(body)+8)
	inText := false
	for i := 0; i < len(body); i++ {
		c := body[i]
		switch {
		case inText && c == '\\' && i+1 < len(body):
			out = append(out, c)
			i++
			c = body[i]
		case c == '"':
			inText = !inText
		case !inText && (c == '{' || c == ','):
			n := countLeadingDigits(body[i+1:])
			if n > 0 && i+1+n < len(body) && body[i+1+n] == ':' {
				out = append(append(append(out, c, '"'), body[i+1:i+1+n]...), '"')
				i += n
				continue
			}
		}
		out = append(out, c)
	}
	return out
}

func countLeadingDigits(b []byte) (n int) {
	for n < len(b) && b[n] >= '0' && b[n] <= '9' {
		n++
	}
	return n
}
