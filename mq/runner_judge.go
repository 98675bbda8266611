package mq

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// warnInterval is the minimum time between two warnings about messages of retired groups.
const warnInterval = time.Minute

// newOwnershipCheck returns the [Judge] of a group.
func (r *Runner) newOwnershipCheck(p *groupState) Judge {
	if r.isBroadcasting {
		return func(context.Context, string, Stamp) (bool, error) { return true, nil }
	}
	return func(ctx context.Context, topic string, s Stamp) (bool, error) {
		o, err := r.follower.Owner(ctx, Subscription{r.group, topic}, s)
		if err == nil && p.name == r.group {
			r.warnIfRetired(Subscription{r.group, topic}, o)
		}
		return err == nil && o.Color == p.color && o.Lane == p.lane, err
	}
}

// warnIfRetired logs that the base group skips a message whose owner no longer exists. The owner
// has handled it, unless the message was sent after the owner's end.
func (r *Runner) warnIfRetired(sub Subscription, o Ownership) {
	if o.Color == sdk.Neutral && o.Lane == "" || r.follower.History().hasGroup(sub, o) {
		return
	}
	now, last := time.Now(), r.lastWarning.Load()
	if now.Sub(time.Unix(last, 0)) < warnInterval || !r.lastWarning.CompareAndSwap(last, now.Unix()) {
		return
	}
	owner := GroupOf(r.group, o.Color)
	if o.Lane != "" {
		owner = GroupOfLane(r.group, o.Lane)
	}
	r.log.Warn("bluegreen: skipping messages of a retired consumer group; to resend a dead letter, remove its property "+KeyEpoch,
		"group", owner, "topic", sub.Topic)
}

// hasGroup reports whether the coloured group or the lane's group that o names exists.
func (h *History) hasGroup(sub Subscription, o Ownership) bool {
	if o.Lane != "" {
		return slices.ContainsFunc(h.Lanes(sub), func(l Lane) bool { return l.Name == o.Lane })
	}
	return h.IsOpen(sub) || h.IsPrepared(sub)
}
