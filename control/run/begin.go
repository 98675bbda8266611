package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Begin stores a new release at its first step. The text is the content of a plan file. The error
// wraps [ErrRuns] if the channel's last release is not over, and a [store.RuleError] if another
// channel has one of the services. After an error, no release is stored.
func (r *Runner) Begin(ctx context.Context, text string) (*Record, error) {
	return r.BeginStage(ctx, text, "")
}

// BeginStage is like [Runner.Begin], for one stage of a plan. It does not check the previous stage,
// which is in another store: see [Record.Passed].
func (r *Runner) BeginStage(ctx context.Context, text, stage string) (*Record, error) {
	b, err := r.prepareRelease(ctx, text, stage)
	switch {
	case err != nil:
		return nil, err
	case b.previousRelease != nil && !b.previousRelease.State.Over():
		return nil, fmt.Errorf("channel %s: %w: %s", b.channelDoc.Name, ErrRuns, b.previousRelease.Release())
	case b.channelDoc.IsActive():
		return nil, fmt.Errorf("channel %s: %w: a manual release is in progress; finish it first", b.channelDoc.Name, ErrRuns)
	}
	return r.storeNewRelease(ctx, b)
}

// pendingRelease is a release that is not stored yet.
type pendingRelease struct {
	record          *Record
	channelDoc      store.Doc
	previousRelease *Record // nil: the channel has had no release
}

// prepareRelease reads the plan, its channel and the last release, and checks that they fit together.
func (r *Runner) prepareRelease(ctx context.Context, text, stage string) (b pendingRelease, err error) {
	p, err := plan.ParseStage(text, stage)
	if err != nil {
		return b, err
	}
	if b.channelDoc, err = r.store.Document(ctx, p.Channel); err != nil {
		return b, err
	}
	if err := checkServices(p, b.channelDoc.Channel); err != nil {
		return b, err
	}
	switch b.previousRelease, err = loadRecord(ctx, r.store, p.Channel, nil); {
	case errors.Is(err, ErrNoRelease):
	case err != nil:
		return b, err
	case b.previousRelease.Release() == p.Release && b.previousRelease.State.Over():
		return b, fmt.Errorf("channel %s: release %s has already ended (%s): choose a new release name", p.Channel, p.Release, b.previousRelease.State.Status)
	}
	b.record = &Record{Channel: p.Channel, Plan: text, Stage: stage, plan: p, machine: New(p)}
	b.record.State, b.record.watch.WatchesAllSteps = b.record.machine.Begin(), true
	b.record.Code = b.record.machine.Code(b.record.State)
	return b, r.checkMayExecute(b.record)
}

// checkServices returns an error if the services that a plan names do not fit its channel.
func checkServices(p *plan.Plan, ch *sdk.Channel) error {
	all := slices.Concat(ch.Services, slices.DeleteFunc(slices.Clone(p.Add), ch.Has))
	if most := p.Caps.Services; most > 0 && len(all) > most {
		return fmt.Errorf("plan: caps.services: channel %s has %d services, at most %d are allowed", p.Channel, len(all), most)
	}
	for _, list := range []struct {
		field    string
		services []string
	}{{"deploy.services", p.Deploy.Services}, {"remove", p.Remove}} {
		for _, service := range list.services {
			if !slices.Contains(all, service) {
				return fmt.Errorf("plan: %s: %s is not in channel %s (%s)", list.field, service, p.Channel, strings.Join(ch.Services, ", "))
			}
		}
	}
	if len(p.Remove) > 0 && len(p.Remove) == len(all) {
		return fmt.Errorf("plan: remove: channel %s would have no service left; keep at least one service, or delete the channel instead", p.Channel)
	}
	return nil
}

// storeNewRelease writes the record of a new release, after it has archived the last one.
func (r *Runner) storeNewRelease(ctx context.Context, b pendingRelease) (*Record, error) {
	rec, now := b.record, time.Now().UTC().Truncate(time.Millisecond)
	rec.Revision, rec.Base, rec.Began, rec.Since = b.channelDoc.Release.Fence+1, b.channelDoc.Revision, now, now
	if b.previousRelease != nil {
		rec.Revision, rec.storedText = max(rec.Revision, b.previousRelease.Revision+1), b.previousRelease.storedText
	}
	warning, err := r.OlderPlanWarning(ctx, rec.plan)
	if err != nil {
		return nil, err
	}
	rec.Facts.Warning = warning
	rec.Log = []Change{{Revision: rec.Revision, At: now, By: r.author, Input: inputBegin, Why: rec.note(), Step: rec.Step().String(), Status: rec.State.Status}}
	if err := r.recordDownServices(ctx, b); err != nil {
		return nil, err
	}
	if err := r.storeConfig(ctx, b); err != nil {
		return nil, err
	}
	if err := rec.checkSize(); err != nil {
		return nil, err
	}
	if b.previousRelease != nil {
		if err := r.archiveRelease(ctx, b.previousRelease, rec); err != nil {
			return nil, err
		}
	}
	if !b.channelDoc.IsActive() && rec.MayBegin(now) { // a release that waits for its window does not block other channels
		if err := r.fencedStore(rec).Reserve(ctx, rec.Channel); err != nil {
			return nil, err
		}
	}
	return rec, rec.save(ctx, r.store)
}
