package mq

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrNoGroup means that the broker does not know a consumer group. Brokers accept clients that join
// such a group without an error, but deliver no messages to them.
var ErrNoGroup = message.DeclareError("broker.no-group", "no such consumer group")

// Driver joins the consumer groups of one subscriber. It is an adapter to the client of a message
// broker and holds the user's settings and the handler. Its methods may be called concurrently.
//
// A service needs no Driver: it calls rmq.NewPushConsumer. Implement one to adapt another client.
type Driver interface {
	// Join makes the process a member of a group. It returns when the broker lists the process as a
	// member. After an error the process is not a member and has begun no message. The member calls
	// judge for each message before it passes the message to the handler.
	Join(ctx context.Context, group string, judge Judge) (Member, error)
	// Members returns the colour and the lane of each member of the group, including this process.
	// Members that do not use this SDK are only counted, in foreign.
	Members(ctx context.Context, group string) (members []sdk.Caller, foreign int, err error)
	// Backlog returns the number of unconfirmed messages of the group in all queues of its topics,
	// including retries and messages that the group does not own. If the broker counts delivered
	// messages as consumed, it is the number of messages that no member has received yet.
	Backlog(ctx context.Context, group string) (int64, error)
}

// Judge reports whether the group owns a message of a topic. A message that the group does not own
// is skipped: it is confirmed without a call of the handler. Judge blocks while the owner is not
// known yet. It returns an error only if ctx ends first; the message is then neither handled nor
// confirmed.
type Judge func(ctx context.Context, topic string, s Stamp) (own bool, err error)

// Member is the membership of this process in one group. Its methods may be called concurrently.
type Member interface {
	// Leave stops fetching messages, waits for the running handlers, confirms the handled messages
	// and ends the membership. Handlers may still start for messages that were fetched before, if
	// returning these messages would delay them for all members.
	//
	// If ctx ends first, Leave ends the membership without waiting further, and the broker delivers
	// the unconfirmed messages again to other members. Leave then returns an error, as it does if
	// handled messages could not be confirmed. An [Ordered] member keeps the queues of its running
	// handlers until they end, or until [sdk.Client.WorkContext] ends.
	// Later calls return the result of the first call.
	Leave(ctx context.Context) error
	// Stats returns counts of this membership.
	Stats() MemberStats
}

// MemberStats counts the messages of one membership.
type MemberStats struct {
	Owned    int64 // passed to the handler, including retries after a failure
	Skipped  int64 // owned by another group
	Failed   int64 // handler returned an error, asked for a retry or panicked
	InFlight int64 // in a handler now
	Held     int64 // waiting now for a newer migration history
}

// Add returns the sum of two counts.
func (s MemberStats) Add(o MemberStats) MemberStats {
	return MemberStats{
		Owned: s.Owned + o.Owned, Skipped: s.Skipped + o.Skipped, Failed: s.Failed + o.Failed,
		InFlight: s.InFlight + o.InFlight, Held: s.Held + o.Held,
	}
}
