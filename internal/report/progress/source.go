package progress

import (
	"context"
	"time"
)

// ReadInterval is the time between two reads of a [Source] in a release.
const ReadInterval = 5 * time.Second

// Source is a member of a consumer group that can compare its position with the broker's queues.
type Source interface {
	// Positions returns all queues of the member's topics, without those for retries.
	Positions(ctx context.Context) ([]Position, error)
	// QueueEnd asks the broker for the offset after the last message of a queue.
	QueueEnd(ctx context.Context, q QueueID) (int64, error)
}

// QueueID identifies a queue on the brokers.
type QueueID struct {
	Topic, Broker string
	ID            int
}

// Position says how far a queue has been read.
type Position struct {
	Queue QueueID
	State State
	Next  int64 // the offset of the first message that was neither begun nor skipped
}

// State says what a member does with a queue.
type State int

// The states of a queue.
const (
	// Elsewhere means that another member reads the queue. The position is unknown.
	Elsewhere State = iota
	// Reading means that the member must take the next message as soon as there is one.
	Reading
	// CaughtUp means that the member waits at the broker. Later offsets belong to messages that a filter excludes.
	CaughtUp
	// Busy means that the member waits for its own handlers. Their calls show whether they hang.
	Busy
	// Shared means that the member has no queue of its own in the topic. The position is that of the group.
	Shared
)

// Offsets is a position together with the end of its queue.
type Offsets struct {
	Position
	End int64
}

func (o Offsets) waiting() int64 {
	if o.State == Elsewhere || o.State == CaughtUp {
		return 0
	}
	return max(0, o.End-o.Next)
}

// Ends has the ends of the queues in one read. The groups of a subscriber share it, to save requests.
type Ends map[QueueID]int64

// Read returns the offsets of a member's queues by their topic. It asks the broker for the ends that it lacks.
func (e Ends) Read(ctx context.Context, s Source) (map[string][]Offsets, error) {
	positions, err := s.Positions(ctx)
	if err != nil {
		return nil, err
	}
	byTopic := map[string][]Offsets{}
	for _, p := range positions {
		end, isKnown := e[p.Queue]
		if !isKnown {
			if end, err = s.QueueEnd(ctx, p.Queue); err != nil {
				return nil, err
			}
			e[p.Queue] = end
		}
		byTopic[p.Queue.Topic] = append(byTopic[p.Queue.Topic], Offsets{p, end})
	}
	return byTopic, nil
}
