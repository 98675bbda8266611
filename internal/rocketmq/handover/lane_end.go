package handover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// EndLane waits until the groups of a lane have handled all of their messages, including retries
// and delayed messages, and then deletes the groups. New messages must not belong to them any more,
// see [Handover.Lanes]. If the timeout ends EndLane first, the next call continues. If a group
// has dead letters, EndLane returns [ErrDeadLetters].
func (h *Handover) EndLane(ctx context.Context, lane string) error {
	v, err := h.readSnapshot(ctx, allLanesTarget)
	if err != nil {
		return err
	}
	var items []subscription
	running := false
	for _, e := range v.history.Entries {
		if e.Lane == "" || e.By[0] != lane {
			continue
		}
		if e.To == 0 {
			return fmt.Errorf("%w: new messages of subscription %s are still assigned to lane %s", ErrTarget, e.Subscription, lane)
		}
		running = running || !e.Retired
		if !slices.Contains(subscriptionKeys(items), e.Subscription) {
			items = append(items, subscription{service: e.Service, key: e.Subscription})
		}
	}
	if len(items) == 0 {
		return nil
	}
	earlier, err := h.readEndedLanes(ctx, v)
	if err != nil {
		return err
	}
	if running {
		if err := h.awaitProducers(ctx, allLanesTarget, v.history.Epoch); err != nil {
			return err
		}
		if err := h.awaitEmptyLane(ctx, lane, items); err != nil {
			return err
		}
	}
	if err := h.deleteLane(ctx, lane, items); err != nil {
		return err
	}
	return h.forgetEndedLanes(ctx, earlier)
}

// endedLanes contains the ended lanes of a subscription, and the ends of its queues at a later time, by
// the name of the queue.
type endedLanes struct {
	entries    []mq.Entry
	queueEnds  map[string]int64
	isComplete bool // queueEnds includes all brokers
}

// readEndedLanes returns the lanes whose groups are already retired, with the current ends of the
// queues.
func (h *Handover) readEndedLanes(ctx context.Context, v *snapshot) (map[mq.Subscription]*endedLanes, error) {
	all := map[mq.Subscription]*endedLanes{}
	for _, e := range v.history.Entries {
		if e.Lane == "" || !e.Retired {
			continue
		}
		p := all[e.Subscription]
		if p == nil {
			groups, isComplete, err := h.readGroupsIfTopicExists(ctx, v, e.Subscription)
			if err != nil {
				return nil, err
			}
			p = &endedLanes{queueEnds: map[string]int64{}, isComplete: isComplete}
			for _, g := range groups {
				for _, q := range g.Queues {
					p.queueEnds[q.Name] = q.End
				}
			}
			all[e.Subscription] = p
		}
		p.entries = append(p.entries, e)
	}
	return all, nil
}

// readGroupsIfTopicExists returns the state of a subscription's groups, or none if the topic no longer exists.
// isComplete is false if a broker is unavailable.
func (h *Handover) readGroupsIfTopicExists(ctx context.Context, v *snapshot, sub mq.Subscription) (groups []Group, isComplete bool, err error) {
	groups, err = h.broker.Look(ctx, sub)
	if err != nil && !errors.Is(err, remoting.ErrNoTopic) {
		return nil, false, err
	}
	return groups, len(h.unavailableBrokers(ctx, v, subscription{key: sub}, groups)) == 0, nil
}

// isFullyConsumed reports whether the groups of a subscription have confirmed all messages up to the
// recorded ends. Coloured groups that are not in use do not count, because they begin at the end of
// the queues when they are used again.
func (p *endedLanes) isFullyConsumed(groups []Group, inUse bool) bool {
	for _, g := range groups {
		if len(g.Missing) > 0 || g.Color != sdk.Neutral && !inUse {
			continue
		}
		for _, q := range g.Queues {
			if q.Next < p.queueEnds[q.Name] {
				return false
			}
		}
	}
	return true
}

// forgetEndedLanes removes lanes from the history if all groups have read past the messages of these lanes.
func (h *Handover) forgetEndedLanes(ctx context.Context, earlier map[mq.Subscription]*endedLanes) error {
	if len(earlier) == 0 {
		return nil
	}
	_, err := h.updateHistory(ctx, allLanesTarget, func(v *snapshot) (*mq.History, error) {
		var done []mq.Entry
		for sub, then := range earlier {
			groups, isComplete, err := h.readGroupsIfTopicExists(ctx, v, sub)
			if err != nil {
				return nil, err
			}
			if then.isComplete && isComplete && then.isFullyConsumed(groups, v.history.IsOpen(sub) || v.history.IsPrepared(sub)) {
				done = append(done, then.entries...)
			}
		}
		next, err := v.history.ForgetLanes(done...)
		if next == v.history {
			return nil, err
		}
		return next, err
	})
	return err
}

// awaitEmptyLane waits until the groups of a lane are empty.
func (h *Handover) awaitEmptyLane(ctx context.Context, lane string, items []subscription) error {
	empty := backlogs{}
	return h.await(ctx, "the groups of lane "+lane+" to be empty", func(ctx context.Context) (blockers []Hold, err error) {
		v, err := h.readSnapshot(ctx, allLanesTarget)
		if err != nil {
			return nil, err
		}
		open := slices.DeleteFunc(slices.Clone(items), func(it subscription) bool { return empty[it.key] != nil && empty[it.key].isEmpty() })
		groups, err := h.readLaneGroups(ctx, lane, open)
		if err != nil {
			return nil, err
		}
		return h.findRemainingMessages(ctx, v, empty, groups, &delayedMessageCounter{history: v.history, subscriptions: open, lane: lane, countsByGroup: map[string]int64{}})
	})
}

// readLaneGroups reads the lane's group of each subscription from the brokers.
func (h *Handover) readLaneGroups(ctx context.Context, lane string, items []subscription) (all [][]Group, err error) {
	for _, it := range items {
		group, err := h.broker.LookLane(ctx, lane, it.key)
		if err != nil {
			return nil, err
		}
		all = append(all, []Group{group})
	}
	return all, nil
}

// deleteLane lets the members of a lane's groups leave and then deletes the groups.
func (h *Handover) deleteLane(ctx context.Context, lane string, items []subscription) error {
	v, err := h.updateHistory(ctx, allLanesTarget, func(v *snapshot) (next *mq.History, err error) {
		next = v.history
		for _, it := range items {
			if err == nil && hasLane(next, it.key, lane) {
				next, err = next.RetireLane(it.key.Group, lane)
			}
		}
		if next == v.history {
			return nil, err
		}
		return next, err
	})
	if err != nil {
		return err
	}
	err = h.await(ctx, "the consumers to leave the groups of lane "+lane, func(ctx context.Context) (blockers []Hold, err error) {
		for _, it := range items {
			group, err := h.broker.LookLane(ctx, lane, it.key)
			if err != nil {
				return nil, err
			}
			for _, m := range group.Members {
				blockers = append(blockers, Hold{Service: it.service, Group: group.Name, Detail: message.Text("member " + m.Client + " has not left the consumer group yet")})
			}
			blockers = append(blockers, h.unavailableBrokers(ctx, v, it, []Group{group})...) // they would keep the group
		}
		return uniqueBlockers(blockers), nil
	})
	if err != nil {
		return err
	}
	if v, err = h.readSnapshot(ctx, allLanesTarget); err != nil {
		return err
	}
	if slices.ContainsFunc(items, func(it subscription) bool { return hasLane(v.history, it.key, lane) }) {
		return fmt.Errorf("%w: lane %s was reopened while its groups were being deleted", ErrTarget, lane)
	}
	err = h.broker.EndLane(ctx, lane, subscriptionKeys(items)...)
	if _, refused := errors.AsType[*remoting.AnswerError](err); refused {
		h.cfg.emit(Kept{Lane: lane, Err: err})
		return nil
	}
	return err
}
