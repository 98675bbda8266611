package handover

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/grace"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
)

// retireGracePeriod limits how long an interrupted Retire tries to end the groups that are empty.
const retireGracePeriod = 10 * time.Second

// Retire returns to one consumer group. New messages belong to the base group, and a coloured group
// ends when it has no messages left in its queues, its retries and the delayed messages. With long
// delays this takes hours. If the timeout ends Retire first, the empty groups have ended and the
// others continue; call Retire again for them.
//
// If a coloured group has dead letters, Retire returns [ErrDeadLetters] and no group ends. Groups without consumers
// do not become empty, see [WithDiscardedBacklog].
func (h *Handover) Retire(ctx context.Context, target Target) ([]Status, error) {
	v, err := h.updateHistory(ctx, target, func(v *snapshot) (*mq.History, error) {
		open := subscriptionKeys(v.subscriptionsInState(Colored))
		if len(open) == 0 {
			return nil, nil
		}
		return v.history.Close(mq.NewMark(), open...)
	})
	if err != nil {
		return nil, err
	}
	if len(v.subscriptionsInState(Returning)) > 0 {
		if err := h.awaitProducers(ctx, target, v.history.Epoch); err != nil {
			return nil, err
		}
	}
	empty := backlogs{}
	waitErr := h.await(ctx, "the coloured groups to be empty", func(ctx context.Context) ([]Hold, error) { return h.checkBacklogs(ctx, target, empty) })
	if e := (*HeldError)(nil); waitErr != nil && !errors.As(waitErr, &e) {
		return nil, waitErr
	}
	ending, cancel := grace.Extend(ctx, retireGracePeriod)
	defer cancel()
	v, err = h.updateHistory(ending, target, func(v *snapshot) (*mq.History, error) {
		var done []mq.Subscription
		for _, it := range v.subscriptionsInState(Prepared, Returning) {
			if empty.isEmpty(v, it) {
				done = append(done, it.key)
			}
		}
		if len(done) == 0 {
			return nil, nil
		}
		return v.history.Retire(done...)
	})
	if err != nil {
		return nil, errors.Join(waitErr, err)
	}
	return v.status(), waitErr
}

// awaitProducers waits until all processes send messages with at least the given epoch, and until
// earlier messages have arrived at the brokers.
func (h *Handover) awaitProducers(ctx context.Context, target Target, epoch int64) error {
	err := h.await(ctx, "the producers to apply the new migration history", func(ctx context.Context) (blockers []Hold, err error) {
		v, err := h.readSnapshot(ctx, target)
		if err != nil {
			return nil, err
		}
		for _, r := range v.reports {
			if r.Messages.Epoch > 0 && r.Messages.Epoch < epoch {
				blockers = append(blockers, outdatedProcess(r, v.history.Revision)...)
			}
		}
		return blockers, nil
	})
	if err == nil && !pause.For(ctx, h.cfg.sendGracePeriod) {
		err = context.Cause(ctx)
	}
	return err
}

// backlogs tracks the remaining messages of several subscriptions.
type backlogs map[mq.Subscription]*backlog

// isEmpty reports whether the coloured groups of a subscription no longer own any messages.
func (e backlogs) isEmpty(v *snapshot, it subscription) bool {
	r := e[it.key]
	return StateOf(v.history, it.key) == Prepared || r != nil && r.isEmpty()
}

// checkBacklogs runs one check for remaining messages.
func (h *Handover) checkBacklogs(ctx context.Context, target Target, empty backlogs) (blockers []Hold, err error) {
	v, err := h.readSnapshot(ctx, target)
	if err != nil {
		return nil, err
	}
	items := slices.DeleteFunc(v.subscriptionsInState(Returning), func(it subscription) bool { return empty.isEmpty(v, it) })
	if len(items) == 0 {
		return nil, nil
	}
	groups, err := h.readGroups(ctx, items)
	if err != nil {
		return nil, err
	}
	var awaited []subscription
	var awaitedGroups [][]Group
	for i, it := range items {
		isAbandoned := v.isAbandoned(it, groups[i])
		switch {
		case isAbandoned && h.cfg.discardsBacklog:
			empty[it.key] = &backlog{isDiscarded: true}
			continue
		case len(groups[i]) == 0: // its retries cannot be read
			delete(empty, it.key)
			blockers = slices.Concat(blockers, []Hold{missingTopic(it)}, h.unavailableBrokers(ctx, v, it, nil))
		default:
			awaited, awaitedGroups = append(awaited, it), append(awaitedGroups, groups[i])
		}
		if isAbandoned {
			blockers = append(blockers, Hold{
				Service: it.service, Group: it.key.Group,
				Detail: message.Text("no process consumes topic " + it.key.Topic + "; start a consumer, or add --discard-backlog if the remaining messages are not needed"),
			})
		}
	}
	if len(awaited) == 0 {
		return blockers, nil
	}
	remaining, err := h.findRemainingMessages(ctx, v, empty, awaitedGroups, &delayedMessageCounter{history: v.history, subscriptions: awaited, countsByGroup: map[string]int64{}})
	return append(blockers, remaining...), err
}

// findRemainingMessages returns the messages that remain in the groups of the subscriptions delayed.subscriptions.
// groups contains their state.
func (h *Handover) findRemainingMessages(ctx context.Context, v *snapshot, empty backlogs, groups [][]Group, delayed *delayedMessageCounter) (blockers []Hold, err error) {
	if err := h.recordBrokers(ctx, v, delayed.subscriptions, groups); err != nil {
		return nil, err
	}
	if err := h.checkDeadLetters(groups); err != nil {
		return nil, err
	}
	if err := h.countDelayedMessages(ctx, groups, delayed); err != nil {
		return nil, err
	}
	for i, it := range delayed.subscriptions {
		blockers = append(blockers, empty.check(it, groups[i], delayed.countsByGroup, h.unavailableBrokers(ctx, v, it, groups[i]))...)
	}
	return uniqueBlockers(blockers), nil
}

// check evaluates one check of a subscription's groups and returns the messages that remain.
// unavailable contains the brokers that the check could not read.
func (e backlogs) check(it subscription, groups []Group, delayed map[string]int64, unavailable []Hold) []Hold {
	r := e[it.key]
	if r == nil {
		r = &backlog{}
		e[it.key] = r
	}
	left := r.check(it, groups, delayed, unavailable)
	if len(left) == 0 && !r.isEmpty() {
		left = []Hold{{Service: it.service, Group: it.key.Group, Detail: message.Text("the groups of " + it.key.Topic + " are empty; checking again before they are retired")}}
	}
	return left
}
