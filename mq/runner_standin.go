package mq

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/internal/standin"
	"github.com/bluegreen-go/bluegreen/sdk"
)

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
	if r.isBroadcasting || !rules.AllowsStandIn(id) || colorLacksGroup(rules.ActiveChannel(id.Service), id.Color.Other(), r.group) {
		return 0
	}
	alone := *rules.ActiveChannel(id.Service)
	alone.Stage, alone.Entry, alone.Rings = sdk.Both(sdk.Out).With(id.Color, sdk.Full), nil, nil // gray rules would only cost time
	rules = sdk.NewRules(rules.Origin(), sdk.Index{}, []*sdk.Channel{&alone})
	for _, topic := range r.topics() {
		g |= GroupsToRun(rules, r.localCaller(), r.follower.History(), Subscription{r.group, topic})
	}
	return g &^ r.wantedGroups()
}

// isGroupAbandoned reports whether the group has no members except those of this process's colour.
func (r *Runner) isGroupAbandoned(p *groupState) (bool, error) {
	ctx, cancel := context.WithTimeout(r.ctx, memberQueryTimeout)
	defer cancel()
	members, strangers, err := r.driver.Members(ctx, p.name)
	return strangers == 0 && !slices.ContainsFunc(members, func(m sdk.Caller) bool { return m.Color != r.localCaller().Color }), err
}

// isCoveringOtherColor reports whether the process must run the group for the other colour.
func (r *Runner) isCoveringOtherColor(p *groupState) bool {
	return p.isCoveringOtherColor.Load() && r.client.Rules().AllowsStandIn(r.client.Identity()) && r.groupExists(p)
}
