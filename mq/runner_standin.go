package mq

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/standin"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SubscriptionComparer is a [Driver] that remembers the subscriptions of the members that [Driver.Members] has listed.
type SubscriptionComparer interface {
	// DiffersFrom reports whether the last members of a colour are known to have had other topics or selectors than
	// this process. It must not block.
	DiffersFrom(color sdk.Color) bool
}

// watchAbandonedGroups makes the process join the groups that the other colour must run but has left
// without a member, and leave them when it is back.
func (r *Runner) watchAbandonedGroups() {
	var vacancies [len(allColors)]standin.Vacancy
	for pause.For(r.ctx, standin.CheckInterval) {
		candidates := r.otherColorGroups()
		for i, p := range r.copyGroups()[:len(allColors)] {
			var isVacant bool
			var err error
			if candidates.Has(p.color) {
				isVacant, err = r.isGroupAbandoned(p)
			}
			standsIn := vacancies[i].Observe(time.Now(), isVacant, err)
			if p.isCoveringOtherColor.Swap(standsIn) == standsIn {
				continue
			}
			if standsIn {
				r.log.Error("bluegreen: the other colour has no member in a consumer group; handling the group's messages in this process until the other colour returns", "group", p.name)
			}
			r.wakeGroups()
		}
	}
}

// otherColorGroups returns the further groups that the process would run if the other colour were out.
// The other colour leaves no vacancy in groups that its code does not have.
func (r *Runner) otherColorGroups() (g Groups) {
	rules, id := r.client.Rules(), r.client.Identity()
	if r.isBroadcasting || !r.allowsStandIn(rules) || colorLacksGroup(rules.ActiveChannel(id.Service), id.Color.Other(), r.group) {
		return 0
	}
	if rules.ActiveChannel(id.Service) == nil {
		return r.otherColorGroupsBetweenReleases()
	}
	alone := *rules.ActiveChannel(id.Service)
	alone.Stage, alone.Entry, alone.Rings = sdk.Both(sdk.Out).With(id.Color, sdk.Full), nil, nil // gray rules would only cost time
	rules = sdk.NewRules(rules.Origin(), sdk.Index{}, []*sdk.Channel{&alone})
	for _, topic := range r.topics() {
		g |= GroupsToRun(rules, r.localCaller(), r.follower.History(), Subscription{r.group, topic})
	}
	return g &^ r.wantedGroups()
}

// otherColorGroupsBetweenReleases returns the group of the other colour while this process stands in, or while
// [Runner.pollBrokers] finds a backlog and no member of that colour. So a healthy fleet sends no further requests.
// The rules do not say now how the colours differ, and other selectors would skip messages.
func (r *Runner) otherColorGroupsBetweenReleases() Groups {
	own := r.localCaller().Color
	r.mu.Lock()
	p := r.groups[slices.Index(allColors[:], own.Other())]
	isCandidate := p.isCoveringOtherColor.Load() || p.broker.backlog > 0 && p.broker.isAbandoned
	r.mu.Unlock()
	if !isCandidate || !r.wantedGroups().Has(own) {
		return 0
	}
	if d, ok := r.driver.(SubscriptionComparer); ok && d.DiffersFrom(own.Other()) {
		return 0
	}
	return GroupsOf(own.Other())
}

// allowsStandIn reports whether the rules let the process run groups for the other colour.
func (r *Runner) allowsStandIn(rules *sdk.Rules) bool {
	id := r.client.Identity()
	return id.Color != sdk.Neutral && rules.ActiveChannel(id.Service) == nil || rules.AllowsStandIn(id)
}

// isGroupAbandoned reports whether the group has no members except those of this process's colour.
func (r *Runner) isGroupAbandoned(p *groupState) (bool, error) {
	ctx, cancel := context.WithTimeout(r.ctx, memberQueryTimeout)
	defer cancel()
	members, strangers, err := r.driver.Members(ctx, p.name)
	return r.hasOnlyOwnColor(members, strangers), err
}

func (r *Runner) hasOnlyOwnColor(members []sdk.Caller, strangers int) bool {
	return strangers == 0 && !slices.ContainsFunc(members, func(m sdk.Caller) bool { return m.Color != r.localCaller().Color })
}

// isCoveringOtherColor reports whether the process must run the group for the other colour.
func (r *Runner) isCoveringOtherColor(p *groupState) bool {
	return p.isCoveringOtherColor.Load() && r.allowsStandIn(r.client.Rules()) && r.groupExists(p)
}
