package handover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Replayer is a [Broker] that can deliver stored messages again.
type Replayer interface {
	// Scan calls each with the messages of a topic that match the selector and were stored from since to
	// until. The messages of a queue come in their order.
	Scan(ctx context.Context, topic string, selector mq.Selector, since, until time.Time, each func(StoredMessage)) error
	// Redeliver delivers a message to one group, as a retry.
	Redeliver(ctx context.Context, group string, m StoredMessage) error
}

// StoredMessage identifies a message on a broker.
type StoredMessage struct {
	Topic, ID string // of the message that the broker stored first, also for a dead letter
	Stamp     mq.Stamp
	Broker    string
	Position  int64  // in the broker's commit log
	Queue     string // see [Queue.Name]
	Offset    int64
}

// Span selects messages by the time at which a broker has stored them.
type Span struct {
	Since, Until time.Time
	// IsDeadLetters selects the messages that became dead letters in this time instead.
	IsDeadLetters bool
}

// Replay contains the messages of one subscription that can be delivered again.
type Replay struct {
	Service   string `json:"service" yaml:"service"`
	Group     string `json:"group" yaml:"group"` // the base group
	Topic     string `json:"topic" yaml:"topic"`
	Messages  int    `json:"messages" yaml:"messages"`
	Delivered int    `json:"delivered" yaml:"delivered"`
	// Omitted says which messages are left out, and why; "": none.
	Omitted string `json:"omitted,omitempty" yaml:"omitted,omitempty"`

	deliveries []delivery
}

type delivery struct {
	group   string
	message StoredMessage
}

// maxReplayedMessages limits the memory for the messages of one subscription.
const maxReplayedMessages = 1_000_000

var errNoReplayer = errors.New("this connection to the brokers cannot deliver messages again")

// FindReplays returns, for each subscription, the messages of a span that its base group and its coloured groups
// have consumed. It changes nothing.
func (h *Handover) FindReplays(ctx context.Context, target Target, span Span) ([]Replay, error) {
	broker, ok := h.broker.(Replayer)
	if !ok {
		return nil, errNoReplayer
	}
	v, err := h.readSnapshot(ctx, target)
	if err != nil {
		return nil, err
	}
	groups, err := h.readGroups(ctx, v.subscriptions)
	if err != nil {
		return nil, err
	}
	all := make([]Replay, len(v.subscriptions))
	for i, it := range v.subscriptions {
		r := &all[i]
		if *r = (Replay{Service: it.service, Group: it.key.Group, Topic: it.key.Topic, Omitted: it.replayObstacle(groups[i])}); r.Omitted != "" {
			continue
		}
		for _, down := range h.unavailableBrokers(ctx, v, it, groups[i]) {
			r.Omitted = down.Detail.String()
		}
		if span.IsDeadLetters {
			err = r.findDeadLetters(ctx, broker, span, v.history, groups[i])
		} else {
			err = r.findConsumed(ctx, broker, span, v.history, groups[i], it.reportedSelector())
		}
		if err == nil && r.Messages > maxReplayedMessages {
			err = fmt.Errorf("%d messages are more than the limit of %d; choose a shorter time", r.Messages, maxReplayedMessages)
		}
		if err != nil {
			return nil, fmt.Errorf("subscription %s: %w", it.key, err)
		}
	}
	return all, nil
}

// replayObstacle returns why the members of a subscription would not receive its messages again, or "".
func (it subscription) replayObstacle(groups []Group) string {
	usesProxy := slices.ContainsFunc(it.processes, func(r sdk.Report) bool { return mq.SubscriberOf(&r, it.key.Group).UsesProxy })
	switch {
	case len(groups) == 0:
		return missingTopic(it).Detail.String()
	case it.mode == mq.Broadcasting:
		return "a broadcasting consumer has no retries"
	case usesProxy:
		return "the consumer uses a RocketMQ 5 proxy; use the console"
	}
	return ""
}

// reportedSelector returns the selector that all processes report, or "".
func (it subscription) reportedSelector() (selector inventory.Selector) {
	for i := range it.processes {
		parts, _ := sdk.ReadSections[inventory.Inventory](&it.processes[i], inventory.Section) // an invalid section counts as missing
		for _, in := range parts {
			if s := in.Groups[it.key.Group].Topics[it.key.Topic].Selector; selector == "" {
				selector = s
			} else if s != "" && s != selector {
				return ""
			}
		}
	}
	return selector
}

func (r *Replay) subscription() mq.Subscription {
	return mq.Subscription{Group: r.Group, Topic: r.Topic}
}

func (r *Replay) findDeadLetters(ctx context.Context, broker Replayer, span Span, h *mq.History, groups []Group) error {
	for _, g := range groups {
		seen := map[string]bool{} // a message that has failed again after a replay is stored twice
		err := broker.Scan(ctx, remoting.DeadLetterPrefix+g.Name, mq.Selector{}, span.Since, span.Until, func(m StoredMessage) {
			if m.Topic == r.Topic && !seen[m.ID] {
				seen[m.ID] = true
				r.add(h, g.Color, m)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// findConsumed adds the messages that their owner has passed. It applies the selector, because members do not
// apply it to retries.
func (r *Replay) findConsumed(ctx context.Context, broker Replayer, span Span, h *mq.History, groups []Group, selector inventory.Selector) error {
	expression, isSQL, ok := selector.Expression()
	if !ok {
		r.Omitted = "the running processes report no selector, or different ones"
		return nil
	}
	next := map[sdk.Color]map[string]int64{}
	for _, g := range groups {
		next[g.Color] = map[string]int64{}
		for _, q := range g.Queues {
			next[g.Color][q.Name] = q.Next
		}
	}
	return broker.Scan(ctx, r.Topic, mq.Selector{Expression: expression, IsSQL: isSQL}, span.Since, span.Until, func(m StoredMessage) {
		if o := mq.Owner(h, r.subscription(), m.Stamp); o.Lane == "" && m.Offset < next[o.Color][m.Queue] {
			r.add(h, o.Color, m)
		}
	})
}

func (r *Replay) add(h *mq.History, owner sdk.Color, m StoredMessage) {
	if owner != sdk.Neutral && StateOf(h, r.subscription()) == Single {
		r.Omitted = "some messages belong to retired groups; run bluegreen mq prepare first"
	} else if r.Messages++; r.Messages <= maxReplayedMessages {
		m.Stamp, m.Queue = mq.Stamp{}, "" // only to free their memory
		r.deliveries = append(r.deliveries, delivery{mq.GroupOf(r.Group, owner), m})
	}
}

// Replay delivers the messages of a result of [Handover.FindReplays], each to the group that owns it, and counts them
// in r. After an error, another call continues.
func (h *Handover) Replay(ctx context.Context, r *Replay) error {
	broker, ok := h.broker.(Replayer)
	if !ok {
		return errNoReplayer
	}
	for ; len(r.deliveries) > 0; r.deliveries, r.Delivered = r.deliveries[1:], r.Delivered+1 {
		err := h.await(ctx, "the broker to take a message", func(ctx context.Context) ([]Hold, error) {
			return nil, broker.Redeliver(ctx, r.deliveries[0].group, r.deliveries[0].message)
		})
		if err != nil {
			return fmt.Errorf("subscription %s: %d of %d messages were delivered: %s", r.subscription(), r.Delivered, r.Messages, err.Error()) // not a HeldError: a new command would begin again
		}
	}
	return nil
}
