package mq

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/shorten"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// prepareTimeout limits the work of a process for one request of a migration.
const prepareTimeout = 45 * time.Second

// maxPreparationErrorBytes limits the size of a report, together with maxReasonBytes.
const maxPreparationErrorBytes = 700

// WithPreparers returns the history with other preparers for some base groups, at the same epoch; "" removes one.
// A preparer creates the coloured groups of subscriptions that are not prepared. If all are, it waits until their
// groups have members. It reports the result for each revision. So the process that migrates needs no access to the
// brokers, and a service needs no right to write the history.
func (h *History) WithPreparers(byGroup map[string]string) *History {
	next := h.nextRevision()
	next.Preparers = map[string]string{}
	maps.Copy(next.Preparers, h.Preparers)
	maps.Copy(next.Preparers, byGroup)
	maps.DeleteFunc(next.Preparers, func(_, boot string) bool { return boot == "" })
	next.Checked = slices.DeleteFunc(slices.Clone(h.Checked), func(group string) bool {
		_, isReplaced := byGroup[group]
		return isReplaced
	})
	return next
}

// WithCheckedPreparers is like [History.WithPreparers], but a preparer refuses a group if it cannot copy the settings,
// or if a reader of the dead letters would miss some. The preparers must report [Subscriber.CopiesSettings].
func (h *History) WithCheckedPreparers(byGroup map[string]string) *History {
	next := h.WithPreparers(byGroup)
	next.Checked = append(next.Checked, slices.Sorted(maps.Keys(byGroup))...)
	return next
}

// SettingsCopier is a [GroupCreator] that can give the coloured groups the settings of their base group.
type SettingsCopier interface {
	// CopySettings creates the missing coloured groups of subscriptions with the settings of the base group. It returns
	// an error where [GroupCreator.CreateGroups] would accept a group with default settings.
	CopySettings(ctx context.Context, subs ...Subscription) error
}

// GroupCreator is a [Driver] that can create coloured groups.
type GroupCreator interface {
	// CreateGroups creates the coloured groups for subscriptions that are not prepared, with offsets at the end of
	// each queue. It returns an error if one of the named brokers is unavailable.
	CreateGroups(ctx context.Context, brokers []string, subs ...Subscription) error
}

// answerPreparationRequests answers each history that names this process as a preparer, until the runner stops.
func (r *Runner) answerPreparationRequests() {
	changed := wake.NewSignal()
	defer r.follower.subscribe(changed.Notify)()
	for ; r.ctx.Err() == nil; pause.Until(r.ctx, changed, 0) {
		var answer *inventory.Preparation
		h := r.follower.History()
		if boot, ok := h.Preparers[r.group]; ok && boot == r.client.Identity().Boot {
			answer = &inventory.Preparation{Revision: h.Revision}
			if err := r.prepare(h); err != nil {
				answer.Error = shorten.Middle(err.Error(), maxPreparationErrorBytes)
			}
		}
		if r.preparation.Swap(answer) != answer {
			r.client.Recheck()
		}
	}
}

// prepare does the next part of a migration, see [History.WithPreparers].
func (r *Runner) prepare(h *History) error {
	ctx, cancel := context.WithTimeout(r.ctx, prepareTimeout)
	defer cancel()
	if _, err := r.countMembers(ctx, r.group); err != nil {
		return err
	}
	var single []Subscription
	for _, topic := range r.topics() {
		if sub := (Subscription{r.group, topic}); !h.IsOpen(sub) && !h.IsPrepared(sub) {
			single = append(single, sub)
		}
	}
	if len(single) == 0 {
		return r.awaitColoredMembers(ctx)
	}
	creator, ok := r.driver.(GroupCreator)
	if !ok {
		return errors.New("this kind of consumer cannot create consumer groups")
	}
	if slices.Contains(h.Checked, r.group) {
		if err := r.copyGroupsWithoutLoss(ctx, single); err != nil {
			return err
		}
	}
	return creator.CreateGroups(ctx, h.Brokers[r.group], single...)
}

// copyGroupsWithoutLoss creates the coloured groups, unless that would lose settings or hide dead letters from a reader.
// It asks the brokers again, because the report of the readers may be minutes old.
func (r *Runner) copyGroupsWithoutLoss(ctx context.Context, subs []Subscription) error {
	if lister, ok := r.driver.(ReaderLister); ok {
		readers, err := r.findDeadLetterReaders(lister)
		if err != nil {
			return fmt.Errorf("cannot check whether a group reads its dead letters: %w", err)
		}
		if len(readers) > 0 {
			return fmt.Errorf("group %s reads its dead letters", readers[0].Group)
		}
	}
	copier, ok := r.driver.(SettingsCopier)
	if !ok {
		return errors.New("this kind of consumer cannot copy the settings of its group")
	}
	if err := copier.CopySettings(ctx, subs...); err != nil {
		return fmt.Errorf("cannot copy its settings: %w", err)
	}
	return nil
}

// countMembers returns the number of members of a group. A member without the SDK is an error.
func (r *Runner) countMembers(ctx context.Context, group string) (int, error) {
	members, foreign, err := r.driver.Members(ctx, group)
	if err == nil && foreign > 0 {
		err = fmt.Errorf("a member of group %s runs without the SDK and would handle every message", group)
	}
	return len(members), err
}

func (r *Runner) awaitColoredMembers(ctx context.Context) error {
	for _, color := range sdk.Colors {
		group := GroupOf(r.group, color)
		for n, err := r.countMembers(ctx, group); n == 0 || err != nil; n, err = r.countMembers(ctx, group) {
			if !pause.For(ctx, memberPollInterval) {
				return errors.Join(fmt.Errorf("no process has joined group %s", group), err)
			}
		}
	}
	return nil
}
