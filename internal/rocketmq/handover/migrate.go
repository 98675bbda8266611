package handover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Timeouts of [Migrate].
const (
	answerTimeout  = time.Minute // for the processes, in each of its two rounds
	cleanupTimeout = 5 * time.Second
)

// Migrate prepares and commits the subscriptions of a channel without access to the brokers: one process of each
// group does their part, see [mq.History.WithPreparers]. It returns the base groups that it has migrated. The error
// names each group that keeps its state, with the reason. Migrate leaves out subscriptions with a [mq.Mode] and
// those that are being retired. It is an argument for release.WithMigration.
//
// If checkedGroups names base groups, Migrate migrates only those. It then also refuses a group whose settings cannot be
// copied, or whose dead letters a consumer would miss.
func Migrate[E Estate](ctx context.Context, rules E, channel string, checkedGroups ...string) (groups []string, err error) {
	m := &delegatedMigration{Handover: New(rules, nil, WithTimeout(answerTimeout)), target: Target{Channel: channel}, checkedGroups: checkedGroups}
	v, err := m.updateHistory(ctx, m.target, m.requestGroups)
	for _, next := range []func(*snapshot) (*mq.History, error){m.prepareGroups, m.commitGroups} {
		if err == nil && len(m.preparers) > 0 {
			m.awaitAnswers(ctx, v.history.Revision)
			v, err = m.updateHistory(ctx, m.target, next)
		}
	}
	if err != nil {
		return nil, errors.Join(err, m.cancel(ctx))
	}
	var failures []error
	for _, group := range slices.Sorted(maps.Keys(m.obstacles)) {
		failures = append(failures, fmt.Errorf("group %s: %s", group, m.obstacles[group]))
	}
	groups = slices.DeleteFunc(slices.Sorted(maps.Keys(m.preparers)), func(group string) bool { return m.obstacles[group] != "" })
	return groups, errors.Join(failures...)
}

// delegatedMigration is one call of [Migrate].
type delegatedMigration struct {
	*Handover
	target        Target
	checkedGroups []string          // empty: all groups, without the checks
	preparers     map[string]string // boot IDs by base group
	obstacles     map[string]string // by base group: why it is not migrated
	initial       map[mq.Subscription]State
}

// requestGroups returns the history that asks one process of each group to create its coloured groups.
func (m *delegatedMigration) requestGroups(v *snapshot) (*mq.History, error) {
	m.preparers, m.obstacles, m.initial = map[string]string{}, map[string]string{}, map[mq.Subscription]State{}
	brokers, isChecked := map[string][]string{}, len(m.checkedGroups) > 0
	for _, it := range v.migratable(Single, Prepared) {
		group := it.key.Group
		if isChecked && !slices.Contains(m.checkedGroups, group) {
			continue
		}
		boot, obstacle := choosePreparer(v.reports, it, isChecked)
		if obstacle != "" {
			m.obstacles[group] = obstacle
			continue
		}
		m.preparers[group], m.initial[it.key], brokers[group] = boot, StateOf(v.history, it.key), expectedBrokers(v, it, nil)
	}
	maps.DeleteFunc(m.preparers, func(group, _ string) bool { return m.obstacles[group] != "" })
	if len(m.preparers) == 0 {
		return nil, nil
	}
	if isChecked {
		return v.history.WithBrokers(brokers, nil).WithCheckedPreparers(m.preparers), nil
	}
	return v.history.WithBrokers(brokers, nil).WithPreparers(m.preparers), nil
}

// choosePreparer returns the process that prepares a subscription, or the reason why none can.
func choosePreparer(reports []sdk.Report, it subscription, mustCopySettings bool) (boot, obstacle string) {
	if len(it.services) > 1 {
		return "", "several services use it: " + strings.Join(it.services, ", ")
	}
	for _, color := range sdk.Colors {
		if !slices.ContainsFunc(it.processes, func(r sdk.Report) bool { return r.Identity.Color == color && !r.Leaving }) {
			return "", fmt.Sprintf("no %s process subscribes to topic %s", color, it.key.Topic)
		}
	}
	if slices.ContainsFunc(FindUneven(reports, []string{it.service}), func(u Uneven) bool { return u.Group == it.key.Group }) {
		return "", "its members subscribe to different topics"
	}
	for i := range it.processes {
		r := &it.processes[i]
		isAble := !mustCopySettings || mq.SubscriberOf(r, it.key.Group).CopiesSettings
		if isAble && r.Identity.Color != sdk.Neutral && !r.Leaving {
			boot = max(boot, r.Identity.Boot)
		}
	}
	if boot == "" {
		return "", "its members cannot copy its settings, because they use a proxy or an SDK up to 0.9.0"
	}
	return boot, ""
}

// pending returns the subscriptions in the states that are still being migrated.
func (m *delegatedMigration) pending(v *snapshot, states ...State) []subscription {
	return slices.DeleteFunc(v.subscriptionsInState(states...), func(it subscription) bool { return m.initial[it.key] == "" || m.obstacles[it.key.Group] != "" })
}

// awaitAnswers blocks until all members know a revision and the preparers have answered it. A group without a
// good answer gets an obstacle.
func (m *delegatedMigration) awaitAnswers(ctx context.Context, revision int64) {
	isReady := map[string]bool{}
	err := m.await(ctx, "the processes to prepare the coloured groups", func(ctx context.Context) (blockers []Hold, err error) {
		v, err := m.readSnapshot(ctx, m.target)
		if err != nil {
			return nil, err
		}
		for _, it := range m.pending(v, Single, Prepared) {
			group, missing := it.key.Group, outdatedProcesses(it, revision)
			if answer := it.answerOf(m.preparers[group]); answer == nil || answer.Revision < revision {
				missing = append(missing, Hold{Service: it.service, Group: group, Detail: message.Text("process " + m.preparers[group] + " has not answered")})
			} else if answer.Error != "" {
				m.obstacles[group] = answer.Error
			}
			isReady[group], blockers = len(missing) == 0, append(blockers, missing...)
		}
		return uniqueBlockers(blockers), nil
	})
	for group := range m.preparers {
		if err != nil && !isReady[group] {
			m.obstacles[group] = cmp.Or(m.obstacles[group], err.Error())
		} else if !isReady[group] {
			m.obstacles[group] = cmp.Or(m.obstacles[group], "its processes have stopped, or another operator has migrated it")
		}
	}
}

// answerOf returns the answer in the report of a process, or nil.
func (it subscription) answerOf(boot string) *inventory.Preparation {
	for i := range it.processes {
		if r := &it.processes[i]; r.Identity.Boot == boot {
			states, _ := sdk.ReadSections[inventory.GroupState](r, inventory.GroupStateSection) // an invalid section counts as missing
			if at := slices.IndexFunc(states, func(s inventory.GroupState) bool { return s.Group == it.key.Group }); at >= 0 {
				return states[at].Preparation
			}
		}
	}
	return nil
}

// prepareGroups returns the history that makes the processes join the new groups.
func (m *delegatedMigration) prepareGroups(v *snapshot) (*mq.History, error) {
	single := slices.DeleteFunc(subscriptionKeys(m.pending(v, Single)), func(sub mq.Subscription) bool { return m.initial[sub] != Single })
	if len(single) == 0 {
		return nil, nil
	}
	return v.history.Prepare(single...)
}

// commitGroups returns the history that ends the migration. It retires the groups that it has prepared in vain: they own
// no message, and a process that cannot join them would block the release.
func (m *delegatedMigration) commitGroups(v *snapshot) (next *mq.History, err error) {
	nobody := map[string]string{}
	for group := range m.preparers {
		nobody[group] = ""
	}
	next = v.historyWithPresentServices().WithPreparers(nobody)
	for sub, was := range m.initial {
		if was == Single && m.obstacles[sub.Group] != "" && StateOf(next, sub) == Prepared {
			if next, err = next.Retire(sub); err != nil {
				return nil, err
			}
		}
	}
	var entries []mq.Entry
	for _, it := range m.pending(v, Prepared) {
		entries = append(entries, mq.Entry{Service: it.service, Subscription: it.key, Channel: cmp.Or(channelOfService(next, it.service), m.target.Channel)})
	}
	if len(entries) == 0 {
		return next, nil
	}
	return next.Open(mq.NewMark(), entries...)
}

// channelOfService returns the channel that the migrated groups of a service follow, or "". Its other groups must follow
// the same one.
func channelOfService(h *mq.History, service string) string {
	for _, e := range h.Entries {
		if e.Service == service && e.Lane == "" && e.To == 0 {
			return e.Channel
		}
	}
	return ""
}

// cancel takes back the requests of a migration that cannot continue, also after the end of ctx.
func (m *delegatedMigration) cancel(ctx context.Context) error {
	if len(m.preparers) == 0 {
		return nil
	}
	for group := range m.preparers {
		m.obstacles[group] = "the migration was interrupted"
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	_, err := m.updateHistory(ctx, m.target, m.commitGroups)
	return err
}
