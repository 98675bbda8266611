package handover

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
)

// Sizes of the history's document. With its capacity check, Nacos accepts 100,000 bytes.
const (
	// compactionBytes is the size above which a rekey compacts the history. A smaller one keeps all its entries.
	compactionBytes = 25_000
	// maxReleaseBytes is the size above which a release does not rekey. The rest is left for migrations and lanes.
	maxReleaseBytes = 80_000
)

// Rekey assigns the messages of services that have moved to the target's channel by their colour in
// that channel. Earlier messages keep their groups.
func (h *Handover) Rekey(ctx context.Context, target Target) ([]Status, error) {
	return h.rekey(ctx, target, (*snapshot).rekeyedHistory)
}

// RekeyForRelease is [Handover.Rekey] for the first step of a release, and needs no access to the brokers. It refuses a
// service that the release of another channel holds, and a history that is nearly full. It is an argument for
// release.WithMigration.
func RekeyForRelease[E Estate](ctx context.Context, rules E, channel string, services ...string) error {
	h := New(rules, nil, WithTimeout(answerTimeout))
	_, err := h.rekey(ctx, Target{Channel: channel, Services: services}, func(v *snapshot) (*mq.History, error) {
		for _, service := range services {
			if ch := v.rules.ActiveChannel(service); ch != nil && ch.Name != channel {
				return nil, fmt.Errorf("%w: service %s is in a release of channel %s", ErrTarget, service, ch.Name)
			}
		}
		next, err := v.rekeyedHistory()
		if err != nil || next == nil {
			return nil, err
		}
		return next, v.checkSize(next)
	})
	return err
}

// rekey publishes the result of edit, and waits until the processes follow it.
func (h *Handover) rekey(ctx context.Context, target Target, edit func(*snapshot) (*mq.History, error)) ([]Status, error) {
	v, err := h.updateHistory(ctx, target, edit)
	if err != nil {
		return nil, err
	}
	return v.status(), h.awaitConverged(ctx, target, v.history.Revision)
}

// rekeyedHistory returns the history in which all selected subscriptions follow the target's channel, or nil if they
// already do.
func (v *snapshot) rekeyedHistory() (*mq.History, error) {
	var moved []mq.Subscription
	for _, s := range v.status() {
		if s.State == Colored && s.Channel != v.target.Channel {
			moved = append(moved, s.Subscription())
		}
	}
	if len(moved) == 0 {
		return nil, nil
	}
	next, err := v.historyWithPresentServices(moved...).Rekey(mq.NewMark(), v.target.Channel, moved...)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	next = next.WithCheckpoint(now)
	if len(v.doc) <= compactionBytes || len(v.servicesAgainstCompaction()) > 0 {
		return next, nil
	}
	return next.Compact(now)
}

// servicesAgainstCompaction returns the services with a process that would reject a compacted history, sorted.
func (v *snapshot) servicesAgainstCompaction() (services []string) {
	for i := range v.reports {
		if r := &v.reports[i]; slices.Contains(r.Caps, historyPart) && !r.Messages.AcceptsCompaction {
			services = append(services, r.Identity.Service)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// checkSize returns an error if a release must not publish a history because of its size.
func (v *snapshot) checkSize(next *mq.History) error {
	doc, err := next.Document()
	if err != nil || len(doc) <= maxReleaseBytes {
		return err
	}
	remedy := "it shrinks when its changes of channels are 30 days old"
	if old := v.servicesAgainstCompaction(); len(old) > 0 {
		remedy = "to let it shrink, upgrade the SDK of these services: " + strings.Join(old, ", ")
	}
	return fmt.Errorf("%w: the migration history %s is nearly full (%d bytes); %s", ErrTarget, catalog.Migrations, len(doc), remedy)
}
