package rocketmq

import (
	"github.com/bluegreen-go/bluegreen/devstack/internal/rmqwire"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Code is the code of a request in the protocol. [AnyRequest] stands for all requests.
type Code int

// The codes of common requests.
const (
	AnyRequest   Code = 0
	Send         Code = 10 // one message
	Pull         Code = 11
	CommitOffset Code = 15 // clients send it without waiting for an answer when they close
	Route        Code = 105
	Heartbeat    Code = 34
	Unregister   Code = 35
	SendBack     Code = 36 // a message that could not be handled
	MemberList   Code = 38
	LockQueues   Code = 41
	UnlockQueues Code = 42
	MaxOffset    Code = 30
	CreateTopic  Code = 17
	CreateGroup  Code = 200
)

// String returns the protocol's name of the request.
func (c Code) String() string { return remoting.RequestName(int(c)) }

// Answer codes for [Server.RefuseRequests] and [Verdict].
const (
	SystemError  = 1
	SystemBusy   = 2
	NoPermission = 16
)

// Queue identifies a queue of a topic.
type Queue struct {
	Topic string
	ID    int
}

// Message is a stored message.
type Message struct {
	Queue Queue
	// Offset is the position in the queue.
	Offset int64
	// ID is the broker's ID of the message. The client's ID is the property UNIQ_KEY.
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

// Conn describes the connection of a client to a broker or to the name server.
type Conn struct {
	// Broker is the name of the broker, or empty for a connection to the name server.
	Broker string
	// Addr is the client's address.
	Addr string
	// ClientID is the ID in the client's heartbeats. It is empty before the first heartbeat.
	ClientID string
	// Groups contains the consumer groups in which the client is a member, sorted.
	Groups []string
}

// Request is a request that is passed to a function of [Server.Control]. It must not be changed.
type Request struct {
	Code Code
	Conn Conn
	// Fields contains the parameters of the header.
	Fields map[string]string
	Body   []byte
}

// Verdict is the decision of a function of [Server.Control]. The zero value lets the server handle
// the request.
type Verdict struct {
	// Refuse answers with Code and Remark. The request is not applied.
	Refuse bool
	Code   int
	Remark string
	// Cut closes the connection instead of answering. The request is not applied.
	Cut bool
}

func newMessage(m rmqwire.Message) Message {
	return Message{
		Queue: Queue(m.Queue), Offset: m.Offset, ID: m.ID, Body: m.Body, Properties: m.Properties,
		Reconsumed: m.Reconsumed, Born: m.Born, Stored: m.Stored,
	}
}

func mapSlice[A, B any](all []A, one func(A) B) []B {
	out := make([]B, 0, len(all))
	for _, a := range all {
		out = append(out, one(a))
	}
	return out
}

func convertQueueKeys[V any](all map[rmqwire.Queue]V) map[Queue]V {
	out := make(map[Queue]V, len(all))
	for q, v := range all {
		out[Queue(q)] = v
	}
	return out
}
