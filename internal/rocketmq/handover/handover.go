package handover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrNotPrepared means that subscriptions have no coloured groups yet.
var ErrNotPrepared = errors.New("not prepared")

// Estate gives access to the rules, the history and the reports of processes. internal/control/store.Store
// implements it.
type Estate interface {
	Rules(ctx context.Context) (*sdk.Rules, error)
	Agents(ctx context.Context) ([]sdk.Report, error)
	// Load returns a document, or "" if it does not exist. Replace replaces the document in one
	// step if its content is still old. Otherwise it returns an error that wraps [sdk.ErrConflict].
	Load(ctx context.Context, dataID string) (string, error)
	Replace(ctx context.Context, dataID, content, old string) error
}

// Broker contains the requests of a migration to the message brokers. Its methods may be called
// concurrently.
type Broker interface {
	// Prepare creates the coloured groups of subscriptions. A group that has never read the topic
	// begins at the end of each queue. Repeated calls change nothing.
	Prepare(ctx context.Context, subs ...mq.Subscription) error
	// Look returns the state of the base group and of the coloured groups.
	Look(ctx context.Context, sub mq.Subscription) ([]Group, error)
	// Delayed reports the messages that brokers deliver later. It calls each with the topic of the
	// messages, the producer's stamp (nil if it cannot be read) and their number n. Retries are
	// delayed messages to the topic [remoting.RetryPrefix] plus the name of the group. Messages of open
	// transactions count as delayed too.
	Delayed(ctx context.Context, each func(topic string, s *mq.Stamp, n int64)) error
	// Skip moves the coloured groups of subscriptions to the end of each queue. They must own none
	// of the existing messages.
	Skip(ctx context.Context, subs ...mq.Subscription) error
	LaneBroker
}

// LaneBroker contains the requests to the message brokers for lanes.
type LaneBroker interface {
	// PrepareLane creates the lane's group for each of the subscriptions. The group begins at the
	// end of each queue that it has not read before. Repeated calls change nothing.
	PrepareLane(ctx context.Context, lane string, subs ...mq.Subscription) error
	// LookLane returns the state of the lane's group. The result has no queues if the topic no
	// longer exists.
	LookLane(ctx context.Context, lane string, sub mq.Subscription) (Group, error)
	// EndLane deletes the lane's groups for the subscriptions, with their offsets and retries. Dead
	// letters remain. Missing groups are not an error.
	EndLane(ctx context.Context, lane string, subs ...mq.Subscription) error
}

// Handover migrates subscriptions. Its methods may be called concurrently, also from several
// processes, because the history is published with compare-and-set.
type Handover struct {
	backend Estate
	broker  Broker
	cfg     config
}

// New returns a Handover for the rules and the brokers.
func New(rules Estate, broker Broker, opts ...Option) *Handover {
	return &Handover{rules, broker, newConfig(opts)}
}

// snapshot contains the rules, the history and the reports as they were read.
type snapshot struct {
	target        Target
	rules         *sdk.Rules
	doc           string
	history       *mq.History
	reports       []sdk.Report
	subscriptions []subscription
}

// readSnapshot reads a new snapshot. It does not ask the brokers.
func (h *Handover) readSnapshot(ctx context.Context, target Target) (*snapshot, error) {
	rules, err := h.backend.Rules(ctx)
	if err != nil {
		return nil, textRulesUnread.NewError(err)
	}
	v := &snapshot{target: target, rules: rules}
	if v.reports, err = h.backend.Agents(ctx); err != nil {
		return nil, textReportsUnread.NewError(err)
	}
	if v.doc, err = h.backend.Load(ctx, catalog.Migrations); err != nil {
		return nil, message.AboutDocument.NewError(catalog.Migrations, err)
	}
	if v.history, err = mq.ParseHistory(v.doc); err != nil {
		return nil, message.AboutDocument.NewError(catalog.Migrations, err)
	}
	v.subscriptions, err = findSubscriptions(target, rules, v.reports, v.history)
	return v, err
}

// subscriptionsInState returns the subscriptions that are in one of the states.
func (v *snapshot) subscriptionsInState(states ...State) (items []subscription) {
	for _, it := range v.subscriptions {
		if slices.Contains(states, StateOf(v.history, it.key)) {
			items = append(items, it)
		}
	}
	return items
}

// filterMigratable returns the subscriptions that may have groups for colours and lanes, see [mq.Mode].
func filterMigratable(items []subscription) []subscription {
	return slices.DeleteFunc(slices.Clone(items), func(it subscription) bool { return it.mode != "" })
}

// migratable returns the subscriptions that the channel's processes can consume in coloured groups. If states are
// given, it returns only those in one of them.
func (v *snapshot) migratable(states ...State) []subscription {
	return slices.DeleteFunc(filterMigratable(v.subscriptions), func(it subscription) bool {
		return len(it.processes) == 0 || !v.isInChannel(it) || len(states) > 0 && !slices.Contains(states, StateOf(v.history, it.key))
	})
}

func subscriptionKeys(items []subscription) (all []mq.Subscription) {
	for _, it := range items {
		all = append(all, it.key)
	}
	return all
}

// status returns the status of the subscriptions without the brokers' part.
func (v *snapshot) status() []Status {
	all := make([]Status, 0, len(v.subscriptions))
	for _, it := range v.subscriptions {
		s := Status{Service: it.service, Group: it.key.Group, Topic: it.key.Topic, State: StateOf(v.history, it.key), Mode: it.mode}
		for _, e := range v.history.Entries {
			if e.Subscription == it.key && e.Lane == "" && e.To == 0 {
				s.Channel = e.Channel
			}
		}
		all = append(all, s)
	}
	return all
}

// updateHistory calls edit with a new snapshot and publishes the history that edit returns; nil means that
// there is nothing to publish. It returns the snapshot, with the new history. If another process has
// changed the document in the meantime, updateHistory starts again.
func (h *Handover) updateHistory(ctx context.Context, target Target, edit func(v *snapshot) (*mq.History, error)) (*snapshot, error) {
	for {
		v, err := h.readSnapshot(ctx, target)
		if err != nil {
			return nil, err
		}
		next, err := edit(v)
		if err != nil || next == nil {
			return v, err
		}
		doc, err := next.Document()
		if err != nil {
			return nil, err
		}
		err = h.backend.Replace(ctx, catalog.Migrations, doc, v.doc)
		if err == nil {
			h.cfg.emit(Published{Epoch: next.Epoch, Revision: next.Revision})
			v.history, v.doc = next, doc
			return v, nil
		}
		if !errors.Is(err, sdk.ErrConflict) || ctx.Err() != nil {
			return nil, fmt.Errorf("publish %s: %w", catalog.Migrations, err)
		}
	}
}

// Status returns the status of each subscription, including its groups on the brokers and
// everything that blocks a commit.
func (h *Handover) Status(ctx context.Context, target Target) ([]Status, error) {
	v, err := h.readSnapshot(ctx, target)
	if err != nil {
		return nil, err
	}
	groups, err := h.readGroups(ctx, v.subscriptions)
	if err != nil {
		return nil, err
	}
	all := v.status()
	for i, it := range v.subscriptions {
		s := &all[i]
		s.Groups = groups[i]
		s.Holds = slices.Concat(membersWithoutSDK(it, s.Groups), h.unavailableBrokers(ctx, v, it, s.Groups))
		switch {
		case len(s.Groups) == 0:
			s.Holds = append(s.Holds, missingTopic(it))
		case s.State == Single:
		case it.mode != "":
			s.Holds = append(s.Holds, Hold{
				Service: it.service, Group: it.key.Group,
				Detail: textMode.New(it.mode, it.key.Group),
			})
		default:
			s.Holds = slices.Concat(s.Holds, unreadyGroups(it, s.Groups), outdatedProcesses(it, v.history.Revision))
		}
		s.omitUnusedOffsets()
	}
	return all, nil
}

// Prepare creates the coloured groups, tells the processes to run them, and waits until they do.
// The owners of messages do not change yet. Prepare first waits until no base group has a consumer
// without the SDK, because such a consumer would continue to handle every message. It leaves out
// subscriptions with a [mq.Mode].
func (h *Handover) Prepare(ctx context.Context, target Target) ([]Status, error) {
	err := h.await(ctx, "the consumers without the SDK to stop", func(ctx context.Context) ([]Hold, error) {
		v, err := h.readSnapshot(ctx, target)
		if err == nil {
			err = errors.Join(v.checkGroupNames(), checkOneService(v.migratable(Single)...))
		}
		if err != nil {
			return nil, err
		}
		return h.findBlockers(ctx, v, v.migratable(), membersWithoutSDK)
	})
	if err != nil {
		return nil, err
	}
	v, err := h.updateHistory(ctx, target, func(v *snapshot) (*mq.History, error) {
		single := subscriptionKeys(v.migratable(Single))
		if err := h.broker.Prepare(ctx, subscriptionKeys(v.migratable())...); err != nil || len(single) == 0 {
			return nil, err
		}
		if err := h.broker.Skip(ctx, single...); err != nil { // the groups may exist since an earlier migration
			return nil, err
		}
		return v.history.Prepare(single...)
	})
	if err != nil {
		return nil, err
	}
	return v.status(), h.awaitReady(ctx, target, v.history.Revision)
}

// checkGroupNames returns an error if brokers would refuse the name of a coloured group.
func (v *snapshot) checkGroupNames() error {
	for _, it := range v.migratable() {
		for _, c := range sdk.Colors {
			if err := remoting.CheckGroupName(mq.GroupOf(it.key.Group, c)); err != nil {
				return fmt.Errorf("%w: %s: %w", ErrTarget, it.service, err)
			}
		}
	}
	return nil
}

// awaitReady waits until all groups have members and all consumers follow the history.
func (h *Handover) awaitReady(ctx context.Context, target Target, revision int64) error {
	return h.await(ctx, "the processes to join the coloured groups", func(ctx context.Context) ([]Hold, error) {
		v, err := h.readSnapshot(ctx, target)
		if err != nil {
			return nil, err
		}
		return h.findBlockers(ctx, v, v.migratable(), func(it subscription, groups []Group) []Hold {
			return slices.Concat(membersWithoutSDK(it, groups), unreadyGroups(it, groups), outdatedProcesses(it, revision))
		})
	})
}

// Commit assigns messages to the groups by their colour in the target's channel. This applies to a
// message if the process that sends it knows the new epoch. Commit first waits until all groups are
// ready, and afterwards until all consumers and the producers of the channel follow the new epoch. All
// subscriptions without a [mq.Mode] must be prepared.
func (h *Handover) Commit(ctx context.Context, target Target) ([]Status, error) {
	v, err := h.readSnapshot(ctx, target)
	if err != nil {
		return nil, err
	}
	if err := v.checkPrepared(target.Channel); err != nil {
		return nil, err
	}
	if len(v.migratable(Prepared, Returning)) > 0 {
		if err := h.awaitReady(ctx, target, v.history.Revision); err != nil {
			return nil, err
		}
	}
	v, err = h.updateHistory(ctx, target, func(v *snapshot) (*mq.History, error) {
		if err := v.checkPrepared(target.Channel); err != nil {
			return nil, err
		}
		var entries []mq.Entry
		for _, it := range v.migratable(Prepared, Returning) {
			entries = append(entries, mq.Entry{Service: it.service, Subscription: it.key, Channel: target.Channel})
		}
		if len(entries) == 0 {
			return nil, nil
		}
		return v.historyWithPresentServices().Open(mq.NewMark(), entries...)
	})
	if err != nil {
		return nil, err
	}
	return v.status(), h.awaitConverged(ctx, target, v.history.Revision)
}

// checkPrepared returns an error if a subscription cannot be committed.
func (v *snapshot) checkPrepared(channel string) error {
	if single := v.migratable(Single); len(single) > 0 {
		return fmt.Errorf("%w: subscription %s of service %s; run mq prepare first", ErrNotPrepared, single[0].key, single[0].service)
	}
	for _, s := range v.status() {
		if s.Channel != "" && s.Channel != channel {
			return fmt.Errorf("%w: subscription %s of service %s uses the colours of channel %s; run mq rekey %s", ErrTarget, s.Subscription(), s.Service, s.Channel, channel)
		}
	}
	return checkOneService(v.migratable(Prepared, Returning)...)
}

// awaitConverged waits until the processes of the subscriptions and the producers of the channel know the history.
// A message with an earlier epoch belongs to the base group, where the selector of the old code may skip it.
func (h *Handover) awaitConverged(ctx context.Context, target Target, revision int64) error {
	return h.await(ctx, "the processes to apply the new migration history", func(ctx context.Context) (blockers []Hold, err error) {
		v, err := h.readSnapshot(ctx, target)
		if err != nil {
			return nil, err
		}
		for _, it := range v.subscriptions {
			blockers = append(blockers, outdatedProcesses(it, revision)...)
		}
		blockers = append(blockers, outdatedProducers(v.rules.Channel(target.Channel), v.reports, revision)...)
		return uniqueBlockers(blockers), nil
	})
}

// findBlockers reads the groups of the subscriptions from the brokers. It returns the blockers that
// f finds and the unavailable brokers. If there are none, it records the brokers.
func (h *Handover) findBlockers(ctx context.Context, v *snapshot, items []subscription, f func(subscription, []Group) []Hold) (blockers []Hold, err error) {
	groups, err := h.readGroups(ctx, items)
	if err != nil {
		return nil, err
	}
	for i, it := range items {
		blockers = slices.Concat(blockers, f(it, groups[i]), h.unavailableBrokers(ctx, v, it, groups[i]))
		if len(groups[i]) == 0 {
			blockers = append(blockers, missingTopic(it))
		}
	}
	if len(blockers) > 0 {
		return uniqueBlockers(blockers), nil
	}
	return nil, h.recordBrokers(ctx, v, items, groups)
}

// uniqueBlockers removes duplicate blockers. They occur because a process may have several subscriptions.
func uniqueBlockers(blockers []Hold) (out []Hold) {
	seen := map[Hold]bool{}
	for _, h := range blockers {
		if !seen[h] {
			seen[h] = true
			out = append(out, h)
		}
	}
	return out
}
