package handover

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// State is the state of a subscription during the migration between one consumer group and three.
type State string

// The states, in the order of a migration.
const (
	Single    State = "single"    // the base group handles all messages
	Prepared  State = "prepared"  // processes run the coloured groups; the base group still owns all messages
	Colored   State = "coloured"  // a message belongs to the group of its colour
	Returning State = "returning" // the base group owns new messages; the coloured groups finish their own
)

// StateOf returns the state of a subscription in the history.
func StateOf(h *mq.History, sub mq.Subscription) State {
	switch {
	case h.IsOpen(sub):
		return Colored
	case h.IsPrepared(sub) && h.IsReturning(sub):
		return Returning
	case h.IsPrepared(sub):
		return Prepared
	}
	return Single
}

// Status is the status of a subscription.
type Status struct {
	Service string `json:"service" yaml:"service"`
	Group   string `json:"group" yaml:"group"` // the base group
	Topic   string `json:"topic" yaml:"topic"`
	// Channel is the channel whose decisions assign messages to groups. It is empty unless the
	// state is Colored.
	Channel string `json:"channel,omitempty" yaml:"channel,omitempty"`
	State   State  `json:"state" yaml:"state"`
	// Mode is set if the subscription keeps its base group because of the way in which it is consumed.
	Mode mq.Mode `json:"mode,omitempty" yaml:"mode,omitempty"`
	// Groups contains the state of the base, blue and green groups on the brokers. It is empty if
	// the brokers were not asked.
	Groups []Group `json:"groups,omitempty" yaml:"groups,omitempty"`
	// Holds contains the blockers of the next step, and errors.
	Holds []Hold `json:"holds,omitempty" yaml:"holds,omitempty"`
}

// Subscription returns the subscription of the status.
func (s *Status) Subscription() mq.Subscription {
	return mq.Subscription{Group: s.Group, Topic: s.Topic}
}

// omitUnusedOffsets removes the queues of the groups whose offsets on the brokers show no backlog. A broadcasting
// consumer stores its offsets itself, and no process reads the coloured groups of a subscription that is not migrated.
func (s *Status) omitUnusedOffsets() {
	for i := range s.Groups {
		g := &s.Groups[i]
		isBase := g.Color == sdk.Neutral
		if isBase && s.Mode == mq.Broadcasting || !isBase && s.State == Single {
			g.Queues, g.Retries = []Queue{}, nil
		}
	}
}

// Group is the state of one of a subscription's groups on the brokers.
type Group struct {
	Name  string    `json:"name" yaml:"name"`
	Color sdk.Color `json:"color" yaml:"color"` // [sdk.Neutral] for the base group and for groups of lanes
	Lane  string    `json:"lane,omitempty" yaml:"lane,omitempty"`
	// Brokers contains the brokers whose queues of the topic were read, sorted.
	Brokers []string `json:"brokers,omitempty" yaml:"brokers,omitempty"`
	// Missing contains the brokers that do not have the group.
	Missing []string `json:"missing,omitempty" yaml:"missing,omitempty"`
	// Unfiltered contains the brokers that cannot filter out the messages of other groups.
	Unfiltered []string `json:"unfiltered,omitempty" yaml:"unfiltered,omitempty"`
	Members    []Member `json:"members" yaml:"members"`
	// Queues are the queues of the topic. Retries are the queues of messages whose handler failed.
	// In a [Status], both are empty for a broadcast, and for the coloured groups in the state Single.
	Queues  []Queue `json:"queues" yaml:"queues"`
	Retries []Queue `json:"retries,omitempty" yaml:"retries,omitempty"`
	// DeadLetters is the number of the group's dead letters, of all its topics. It includes those
	// that were sent again, until the brokers delete them by age.
	DeadLetters int64 `json:"deadLetters,omitempty" yaml:"deadLetters,omitempty"`
}

// Member is a client that consumes for a group.
type Member struct {
	Client string    `json:"client" yaml:"client"` // client ID on the brokers
	Color  sdk.Color `json:"color" yaml:"color"`
	Lane   string    `json:"lane,omitempty" yaml:"lane,omitempty"`
	// Stranger means that the client does not use this SDK. It handles every message that it
	// receives, even if another group owns it.
	Stranger bool `json:"stranger,omitempty" yaml:"stranger,omitempty"`
}

// Queue is the progress of a group in one queue.
type Queue struct {
	Name string `json:"name" yaml:"name"` // such as "queue 3 of orders on broker-a"
	Next int64  `json:"next" yaml:"next"` // offset of the next message for the group
	End  int64  `json:"end" yaml:"end"`   // offset of the next message that will be sent
	// Unread means that the group has not committed an offset. Next is then the first existing
	// message.
	Unread bool `json:"unread,omitempty" yaml:"unread,omitempty"`
}

func (q *Queue) backlog() int64 { return max(0, q.End-q.Next) }

// Waiting returns the number of unconfirmed messages in the group's queues, including retries and
// messages that the group does not own.
func (g *Group) Waiting() (n int64) {
	for _, queues := range [][]Queue{g.Queues, g.Retries} {
		for _, q := range queues {
			n += q.backlog()
		}
	}
	return n
}

// Lanes returns the names of the lanes that have a member in the group, sorted.
func (g *Group) Lanes() (names []string) {
	for _, m := range g.Members {
		if m.Lane != "" && !slices.Contains(names, m.Lane) {
			names = append(names, m.Lane)
		}
	}
	slices.Sort(names)
	return names
}

// Strangers returns the number of members that do not use this SDK.
func (g *Group) Strangers() (n int) {
	for _, m := range g.Members {
		if m.Stranger {
			n++
		}
	}
	return n
}

// Hold is one blocker: something that a step waits for.
type Hold struct {
	Service string `json:"service,omitempty" yaml:"service,omitempty"`
	Group   string `json:"group,omitempty" yaml:"group,omitempty"`
	// Host and Process identify a process that does not follow the history yet.
	Host    string          `json:"host,omitempty" yaml:"host,omitempty"`
	Process string          `json:"process,omitempty" yaml:"process,omitempty"`
	Detail  message.Message `json:"detail" yaml:"detail"`
}

// String returns the blocker as one line of text.
func (h Hold) String() string { return h.Message().String() }

// Message returns the text of [Hold.String] in the form that the panel translates.
func (h Hold) Message() message.Message {
	where := message.Text(h.Service)
	if h.Host != "" {
		where = textInProcess.New(where, h.Host, h.Process)
	}
	if h.Group != "" {
		where = textInGroup.New(where, h.Group)
	}
	return message.About.New(where, h.Detail)
}
