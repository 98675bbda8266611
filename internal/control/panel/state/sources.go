package state

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SubscriptionState is the state of a subscription's consumer group migration.
type SubscriptionState string

// The states of a consumer group migration.
const (
	SubscriptionSingle   SubscriptionState = "single"   // the base group receives all messages
	SubscriptionPrepared SubscriptionState = "prepared" // the coloured groups exist, but receive no messages yet
	SubscriptionColoured SubscriptionState = "coloured" // each colour's messages go to its group
	SubscriptionClosing  SubscriptionState = "closing"  // the coloured groups only finish their messages
)

// Subscription is the subscription of a service to a topic.
type Subscription struct {
	Service string
	Group   string // the base group
	Topic   string
	Channel string
	State   SubscriptionState
	// Base, Blue and Green are the consumer groups of the subscription.
	Base, Blue, Green ConsumerGroup
	Problem           message.Message // why the subscription cannot be read, or a problem that it has
}

// ConsumerGroup is one consumer group of a [Subscription].
type ConsumerGroup struct {
	Members   sdk.PerColor[int] // members of each colour
	Neutral   int               // members without a colour
	Strangers int               // members that do not report, such as consumers without the SDK
	Backlog   int64             // messages that are not handled yet
}

// Traffic describes the calls between services.
type Traffic struct {
	Crossings []Crossing
	Edges     []Edge
}

// Crossing counts calls of a channel that went to the other colour than decided, for one reason.
type Crossing struct {
	Channel string
	Reason  sdk.Reason
	Count   int64
}

// Edge describes the calls from one service to another.
type Edge struct {
	From, To string
	// Calls counts the recent calls to each colour of To; Neutral counts those to processes
	// without a colour.
	Calls   sdk.PerColor[int64]
	Neutral int64
	Crossed int64 // calls that went to the other colour than decided
}

// ServiceLoad is the load of one colour of a service, as measured outside of its processes. A zero
// value means that there is none, or that it is unknown.
type ServiceLoad struct {
	Requests float64 // per second
	Failed   float64 // failed requests per second
	P50, P99 time.Duration
}
