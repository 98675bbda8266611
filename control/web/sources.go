package web

import "github.com/bluegreen-go/bluegreen/control/web/internal/state"

// The data that the functions of [WithMessages], [WithTraffic] and [WithLoads] return.
type (
	// Subscription is the subscription of a service to a topic.
	Subscription = state.Subscription
	// SubscriptionState is the state of a subscription's consumer group migration.
	SubscriptionState = state.SubscriptionState
	// ConsumerGroup is one consumer group of a [Subscription].
	ConsumerGroup = state.ConsumerGroup
	// Traffic describes the calls between services.
	Traffic = state.Traffic
	// Crossing counts the cross-colour calls of a channel that have the same reason.
	Crossing = state.Crossing
	// Edge describes the calls from one service to another.
	Edge = state.Edge
	// ServiceLoad is the load of one colour of a service, as measured outside of its processes.
	ServiceLoad = state.ServiceLoad
)

// The states of a consumer group migration.
const (
	Single   = state.SubscriptionSingle   // the base group receives all messages
	Prepared = state.SubscriptionPrepared // the coloured groups exist, but receive no messages yet
	Coloured = state.SubscriptionColoured // each colour's messages go to its group
	Closing  = state.SubscriptionClosing  // the coloured groups only finish their messages
)
