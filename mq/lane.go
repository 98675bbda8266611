package mq

import (
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// featureLanes is the feature that a reader must support to use a history with lanes. Without it, the
// reader would assign messages of lanes to other groups.
const featureLanes = "lanes"

// Lane is a lane that has its own consumer group in addition to the groups of a subscription. The
// group owns the messages that were sent in the lane. As with colours, this does not depend on the
// processes that run the group.
type Lane struct {
	Name string
	// By lists the lanes whose processes run the group, in order of priority: the lane itself, then
	// its parents that contain the service. The baseline has the lowest priority.
	By []string
}

// GroupOfLane returns the name of the lane's group for the given base group.
func GroupOfLane(base, lane string) string { return base + "__lane_" + lane }

// Lanes returns the lanes that have a group for the subscription. A lane is listed from the epoch
// in which its messages get their own group until that group is retired.
func (h *History) Lanes(sub Subscription) []Lane { return h.lanes[sub] }

// consumerPriority returns the priority of a process for running the lane's group; 0 is the highest. ok is
// false if the process never runs it. base reports whether the process runs the subscription's base
// group.
func (l *Lane) consumerPriority(self sdk.Caller, base bool) (rank int, ok bool) {
	if self.Lane == "" {
		return len(l.By), base
	}
	rank = slices.Index(l.By, self.Lane)
	return rank, rank >= 0
}

// RunBy reports whether the process self must run the lane's group. It must if members, the current
// members of the group, contain no process of a lane with a higher priority. base reports whether
// self runs the subscription's base group; a drained process does not.
func (l *Lane) RunBy(self sdk.Caller, base bool, members []sdk.Caller) bool {
	rank, ok := l.consumerPriority(self, base)
	return ok && !slices.ContainsFunc(members, func(m sdk.Caller) bool {
		of, ok := l.consumerPriority(m, false)
		return ok && of < rank
	})
}

// mayLeaveLaneGroup reports whether a process that no longer has to run a lane's group may leave it: the
// group must have a member of another lane or colour.
func mayLeaveLaneGroup(self sdk.Caller, members []sdk.Caller) bool {
	return slices.ContainsFunc(members, func(m sdk.Caller) bool { return m.Lane != self.Lane || m.Color != self.Color })
}

// checkLane returns an error if an entry for a lane is invalid.
func (h *History) checkLane(e *Entry) error {
	switch {
	case e.Channel != "":
		return textMigrationLane.NewError()
	case len(e.By) == 0:
		return errors.New(`the field "by" is required in an entry for a lane`)
	case !h.KnowsLanes():
		return fmt.Errorf(`a history with lanes must list %q in the field "requires"`, featureLanes)
	}
	for _, name := range append([]string{e.Lane}, e.By...) {
		if err := sdk.CheckLane(name); err != nil {
			return err
		}
	}
	return nil
}

// addLane adds the group of an entry to the groups that exist.
func (h *History) addLane(e *Entry) {
	if e.Lane == "" || e.Retired {
		return
	}
	all := h.lanes[e.Subscription]
	i := slices.IndexFunc(all, func(l Lane) bool { return l.Name == e.By[0] })
	if i < 0 {
		i, all = len(all), append(all, Lane{Name: e.By[0]})
	}
	all[i].By = e.By // the newest entry applies
	h.lanes[e.Subscription] = all
}

// KnowsLanes reports whether the history requires that its readers support lanes.
func (h *History) KnowsLanes() bool { return slices.Contains(h.Requires, featureLanes) }

// WithLanes returns the history with lanes as a required feature, at the same epoch. Processes that
// do not support lanes reject it and keep the previous history. Publish it and wait until all
// consumers follow it before you add an epoch with lanes: a process that does not support lanes
// cannot find the owner of messages of such an epoch.
func (h *History) WithLanes() (*History, error) {
	next := h.nextRevision()
	next.require(featureLanes)
	return next.validateChange(h, 1)
}

// SetLanes returns the history with one more epoch. From this epoch on, the entries assign the
// messages of their lanes to groups. Messages of all other lanes belong to the same groups as
// messages without a lane. SetLanes ignores From and To of the entries. It returns h itself if
// nothing changes.
//
// The groups must exist before the history is published, as for [History.Open].
func (h *History) SetLanes(mark string, entries ...Entry) (*History, error) {
	next, err := h.nextEpoch(mark)
	if err != nil {
		return nil, err
	}
	changes := 0
	for i := range next.Entries {
		e := &next.Entries[i]
		if e.Lane != "" && e.To == 0 && !slices.ContainsFunc(entries, e.hasSameGroup) {
			e.To = next.Epoch
			changes++
		}
	}
	for _, e := range entries {
		if !next.HasEntry(e) {
			e.From, e.To, e.Retired = next.Epoch, 0, false
			next.Entries = append(next.Entries, e)
			changes++
		}
	}
	if changes == 0 {
		return h, nil
	}
	return next.validateChange(h, changes)
}

// HasEntry reports whether new messages of e.Lane already belong to the group that e names.
func (h *History) HasEntry(e Entry) bool {
	return slices.ContainsFunc(h.Entries, func(o Entry) bool { return o.To == 0 && o.hasSameGroup(e) })
}

// hasSameGroup reports whether two entries assign the same messages to the same group.
func (e *Entry) hasSameGroup(o Entry) bool {
	return e.Lane == o.Lane && e.Subscription == o.Subscription && slices.Equal(e.By, o.By)
}

// RetireLane returns the history without the lane's group for the given base group, at the same
// epoch. Its members then leave it. No new messages may belong to the group, and it must be empty.
func (h *History) RetireLane(group, lane string) (*History, error) {
	next := h.nextRevision()
	n := 0
	for i := range next.Entries {
		e := &next.Entries[i]
		if e.Lane == "" || e.Group != group || e.By[0] != lane || e.Retired {
			continue
		}
		if e.To == 0 {
			return nil, fmt.Errorf("%w: new messages of subscription %s are still assigned to group %s", ErrHistory, subscriptionLaneKey{e.Subscription, e.Lane}, GroupOfLane(group, lane))
		}
		e.Retired = true
		n++
	}
	return next.validateChange(h, n)
}

// ForgetLanes returns the history without the given entries, at the same epoch. It removes only
// entries of lanes whose groups are retired. This limits the size of the history, which otherwise
// grows with every lane. All groups of the subscriptions must have read past the messages of these
// lanes: for a reader of these messages, the lane no longer exists. ForgetLanes returns h itself if
// it contains none of the entries.
func (h *History) ForgetLanes(gone ...Entry) (*History, error) {
	next := h.nextRevision()
	next.Entries = slices.DeleteFunc(next.Entries, func(e Entry) bool {
		is := func(o Entry) bool { return e.From == o.From && e.hasSameGroup(o) }
		if e.Lane == "" || !e.Retired || !slices.ContainsFunc(gone, is) {
			return false
		}
		next.Forgotten = max(next.Forgotten, e.To)
		return true
	})
	if len(next.Entries) == len(h.Entries) {
		return h, nil
	}
	return next.validateChange(h, 1)
}
