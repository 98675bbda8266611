package mq

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/shorten"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Limits for the size of a report.
const (
	maxReportedMissingGroups = 6 // further groups appear when these exist
	maxReasonBytes           = 300
)

// GroupRepairer is a [Driver] that can create its groups on brokers that were added after a migration.
type GroupRepairer interface {
	// RepairGroups creates the groups on each broker of the topics that lacks them, with the settings of the base
	// group. It returns those that are still missing, including the base group. It may rely on recent answers of
	// a broker, unless mustReread is set. The runner makes one call at a time.
	RepairGroups(ctx context.Context, groups []string, mustReread bool) []inventory.MissingGroup
}

// repairRequest asks for an immediate check of all brokers.
type repairRequest struct {
	wake      wake.Signal
	isPending atomic.Bool
}

func (q *repairRequest) send() {
	q.isPending.Store(true)
	q.wake.Notify()
}

// repairGroups keeps the groups on all brokers until the runner stops. It checks periodically, at the start of each
// release, and when a join finds no group.
func (r *Runner) repairGroups(repairer GroupRepairer) {
	wasIdle := false
	defer r.client.Subscribe(func(rules *sdk.Rules) {
		isActive := rules.ActiveChannel(r.localCaller().Service) != nil
		if wasIdle && isActive {
			r.repair.send()
		}
		wasIdle = !isActive && rules.Origin() != sdk.NotLoaded
	})()
	r.findMissingTopics()
	for {
		pause.Until(r.ctx, r.repair.wake, r.cfg.watchInterval/4) // producers find a new broker within 30 s
		// All processes of a channel learn of a release at the same time.
		if !pause.For(r.ctx, rand.N(r.cfg.watchInterval/12+1)) {
			return
		}
		ctx, cancel := context.WithTimeout(r.ctx, prepareTimeout)
		missing := repairer.RepairGroups(ctx, r.derivedGroups(), r.repair.isPending.Swap(false))
		cancel()
		r.recordMissingGroups(missing)
	}
}

// findMissingTopics makes the driver of a drained process read its routes. Such a process joins no group, but a release
// compares its topics before it opens the colour.
func (r *Runner) findMissingTopics() {
	if r.wantedGroups() != 0 {
		return
	}
	ctx, cancel := context.WithTimeout(r.ctx, memberQueryTimeout)
	defer cancel()
	_, _, _ = r.driver.Members(ctx, r.group) // pollBrokers repeats the request, and logs its error
}

// derivedGroups returns the groups of colours and lanes that the process may have to run.
func (r *Runner) derivedGroups() (names []string) {
	for _, p := range r.copyGroups() {
		isColored := p.color != sdk.Neutral && r.localCaller().Lane == ""
		if isColored && r.groupExists(p) || p.lane != "" && r.mustJoinGroup(p) {
			names = append(names, p.name)
		}
	}
	return names
}

func (r *Runner) recordMissingGroups(missing []inventory.MissingGroup) {
	missing = slices.DeleteFunc(slices.Clone(missing), func(m inventory.MissingGroup) bool { return !r.mayOwnMessages(m.Group) })
	missing = missing[:min(len(missing), maxReportedMissingGroups)]
	before := r.missingGroups // only this goroutine writes it
	for i := range missing {
		m := &missing[i]
		m.Reason = shorten.Middle(m.Reason, maxReasonBytes)
		if !slices.Contains(before, *m) {
			r.log.Error("bluegreen: a broker lacks a consumer group; its messages wait until you create the group", "group", m.Group, "broker", m.Broker, "reason", m.Reason)
		}
	}
	if !slices.Equal(before, missing) {
		r.updateAndNotify(func() { r.missingGroups = missing })
	}
}

// mayOwnMessages returns false for a coloured group of subscriptions that were prepared, but never committed. No message
// waits for such a group.
func (r *Runner) mayOwnMessages(group string) bool {
	if group != GroupOf(r.group, sdk.Blue) && group != GroupOf(r.group, sdk.Green) {
		return true
	}
	h := r.follower.History()
	return slices.ContainsFunc(r.topics(), func(topic string) bool {
		return len(h.epochRanges[subscriptionLaneKey{Subscription: Subscription{r.group, topic}}]) > 0
	})
}
