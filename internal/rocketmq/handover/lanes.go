package handover

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// allLanesTarget selects the subscriptions of all services that are in a lane.
var allLanesTarget = Target{selectsLaneServices: true}

// Lanes assigns messages in lanes to separate groups, as the lanes are currently defined. This
// applies to each subscription of a service that belongs to a lane or to one of its parents. If the
// history already matches, Lanes changes nothing and does not ask the brokers. New messages of
// closing lanes belong to the same groups as messages without a lane; call [Handover.EndLane] to
// end the groups of such a lane.
//
// No message is lost or handled by two groups, regardless of the time at which each process learns
// of the change. Call Lanes again when there are new subscriptions.
func (h *Handover) Lanes(ctx context.Context) error {
	if err := h.enableLanes(ctx); err != nil {
		return err
	}
	published := false
	v, err := h.updateHistory(ctx, allLanesTarget, func(v *snapshot) (*mq.History, error) {
		wanted := laneEntries(v)
		next, err := v.history.SetLanes(mq.NewMark(), wanted...)
		if err != nil || next == v.history {
			return nil, err
		}
		published = true
		return next, h.prepareLanes(ctx, v, next)
	})
	if err != nil || !published {
		return err
	}
	return h.awaitConverged(ctx, allLanesTarget, v.history.Revision)
}

// LaneStatus is the state of a lane's group for one subscription.
type LaneStatus struct {
	Lane    string `json:"lane" yaml:"lane"`
	Service string `json:"service" yaml:"service"`
	Topic   string `json:"topic" yaml:"topic"`
	Group   Group  `json:"group" yaml:"group"`
	// Ending means that the group gets no new messages.
	Ending bool `json:"ending,omitempty" yaml:"ending,omitempty"`
}

// LaneStatus returns the groups of all lanes with their state on the brokers, sorted by lane.
func (h *Handover) LaneStatus(ctx context.Context) ([]LaneStatus, error) {
	v, err := h.readSnapshot(ctx, allLanesTarget)
	if err != nil {
		return nil, err
	}
	byPlace := map[string]*LaneStatus{}
	var all []LaneStatus
	for _, e := range v.history.Entries {
		if e.Lane == "" || e.Retired {
			continue
		}
		place := e.By[0] + " " + e.Group + " " + e.Topic
		s := byPlace[place]
		if s == nil {
			s = &LaneStatus{Lane: e.By[0], Service: e.Service, Topic: e.Topic, Ending: true}
			byPlace[place] = s
			if s.Group, err = h.broker.LookLane(ctx, s.Lane, e.Subscription); err != nil {
				return nil, err
			}
		}
		s.Ending = s.Ending && e.To != 0
	}
	for _, place := range slices.Sorted(maps.Keys(byPlace)) {
		all = append(all, *byPlace[place])
	}
	return all, nil
}

// Unserved returns the entries that [Handover.Lanes] would add: messages in lanes that do not yet
// belong to the group of their lane. It is a pure function.
func Unserved(rules *sdk.Rules, reports []sdk.Report, h *mq.History) ([]mq.Entry, error) {
	items, err := findSubscriptions(allLanesTarget, rules, reports, h)
	all := laneEntries(&snapshot{rules: rules, subscriptions: items})
	return slices.DeleteFunc(all, func(e mq.Entry) bool { return h.HasEntry(e) }), err
}

// CheckLane returns an error that wraps [ErrTarget] if brokers would refuse the name of a consumer
// group for a lane with these services. Call it before the lane is opened. It is a pure function.
func CheckLane(reports []sdk.Report, lane string, services ...string) error {
	for _, r := range reports {
		if !slices.Contains(services, r.Identity.Service) {
			continue
		}
		for _, c := range r.Messages.Consumers {
			if err := remoting.CheckGroupName(mq.GroupOfLane(c.Group, lane)); err != nil {
				return fmt.Errorf("%w: lane %s of service %s: %w", ErrTarget, lane, r.Identity.Service, err)
			}
		}
	}
	return nil
}

// enableLanes ensures that all consumers support lanes. This is necessary only before the first
// lane.
func (h *Handover) enableLanes(ctx context.Context) error {
	v, err := h.updateHistory(ctx, allLanesTarget, func(v *snapshot) (*mq.History, error) {
		if v.history.KnowsLanes() || len(laneEntries(v)) == 0 {
			return nil, nil
		}
		return v.history.WithLanes()
	})
	if err != nil || !v.history.KnowsLanes() || slices.ContainsFunc(v.history.Entries, isLaneEntry) {
		return err // there are no lanes, or the wait was completed before the first lane
	}
	revision := v.history.Revision
	return h.await(ctx, "the consumers to confirm that they support lanes", func(ctx context.Context) (blockers []Hold, err error) {
		v, err := h.readSnapshot(ctx, allLanesTarget)
		if err != nil {
			return nil, err
		}
		for _, r := range v.reports {
			if len(r.Messages.Consumers) > 0 {
				blockers = append(blockers, outdatedProcess(r, revision)...)
			}
		}
		return blockers, nil
	})
}

// hasLane reports whether the lane has a group for the subscription.
func hasLane(h *mq.History, sub mq.Subscription, lane string) bool {
	return slices.ContainsFunc(h.Lanes(sub), func(l mq.Lane) bool { return l.Name == lane })
}

func isLaneEntry(e mq.Entry) bool { return e.Lane != "" }

// prepareLanes creates the groups that next adds to the history. It first waits until no base group
// of their subscriptions has a consumer without the SDK, because that would handle the same
// messages.
func (h *Handover) prepareLanes(ctx context.Context, v *snapshot, next *mq.History) error {
	fresh := map[string][]mq.Subscription{}
	var items []subscription
	for _, it := range v.subscriptions {
		for _, l := range next.Lanes(it.key) {
			if !hasLane(v.history, it.key, l.Name) {
				fresh[l.Name] = append(fresh[l.Name], it.key)
				items = append(items, it)
			}
		}
	}
	if len(items) == 0 {
		return nil
	}
	err := h.await(ctx, "the consumers without the SDK to stop", func(ctx context.Context) ([]Hold, error) {
		return h.findBlockers(ctx, v, items, membersWithoutSDK)
	})
	for _, lane := range slices.Sorted(maps.Keys(fresh)) {
		if err == nil {
			err = h.broker.PrepareLane(ctx, lane, fresh[lane]...)
		}
	}
	return err
}

// laneEntries returns the entries that the current lanes require, sorted by lane and subscription.
func laneEntries(v *snapshot) (all []mq.Entry) {
	lanes := v.rules.Index().Lanes
	for _, name := range slices.Sorted(maps.Keys(lanes)) {
		if lanes[name].Closing {
			continue
		}
		for _, it := range filterMigratable(v.subscriptions) {
			if by := servingLanes(lanes, name, it.service); len(by) > 0 {
				all = append(all, mq.Entry{Service: it.service, Subscription: it.key, Lane: name, By: by})
			}
		}
	}
	return all
}

// servingLanes returns the lane and its parents, in this order, without those that do not contain the
// service.
func servingLanes(lanes map[string]sdk.Lane, lane, service string) (by []string) {
	for range lanes { // the limit prevents an endless loop if parents form a cycle
		l, there := lanes[lane]
		if !there {
			break
		}
		if slices.Contains(l.Services, service) {
			by = append(by, lane)
		}
		lane = l.Parent
	}
	return by
}
