package releases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// turn is the wait of one apply for the releases and the jobs before it.
type turn struct {
	*beginning

	line         func(flags ...string) string
	waiting      *waiting
	place        *queue.Place // nil in a dry run, and if the queue cannot be written
	kind         queue.Kind
	isClassified bool
	claimed      error // the last refusal, if another channel has caused it
}

// beginInTurn stores the release when its turn has come. If findStored returns a release, the job continues that one
// instead, and beginInTurn returns it. line returns the command with further flags.
func (b *beginning) beginInTurn(ctx context.Context, findStored func(context.Context) (*record.Record, error), line func(flags ...string) string) (stored *record.Record, err error) {
	if stored, err = findStored(ctx); err != nil || stored != nil {
		return stored, err
	}
	if err := b.checkMayStart(); err != nil {
		return nil, err
	}
	w := newWaiting(b.client, b.store, b.flags.otherReleaseTimeout)
	t := &turn{beginning: b, line: line, waiting: w}
	t.place = enterQueue(ctx, b.client, b.store, queue.Job{Channel: b.stage.Channel, Release: b.stage.Release, Changes: release.NamedServices(b.stage.Plan), Replaces: b.flags.shouldReplace})
	if t.place != nil {
		defer func() { t.place.Leave(ctx, stored == nil && err == nil && t.kind != queue.Revert) }()
	}
	for {
		o, err := t.attempt(ctx)
		if o != nil && t.mayRepeat(t.ownRelease(o.Holders)) {
			stored, err = findStored(ctx) // another run of this job may have been faster
		}
		switch {
		case w.outlasts(err): // the job keeps its number
			continue
		case o == nil, err != nil, stored != nil:
			return stored, w.explainInterruption(ctx, err)
		}
		if err := w.pauseFor(ctx, o); err != nil {
			return nil, err
		}
	}
}

// mayRepeat reports whether the job may repeat the last release of its channel. unfinished is nil if that one is over.
func (t *turn) mayRepeat(unfinished *record.Record) bool {
	return unfinished == nil || unfinished.Release() == t.stage.Release || unfinished.ParsedPlan().IsConfigOnly()
}

// attempt begins the release, or returns what it must wait for, or an error.
func (t *turn) attempt(ctx context.Context) (*obstacle, error) {
	position, err := t.checkPosition(ctx)
	if err != nil {
		return nil, err
	}
	o := &obstacle{Waiting: position.Ahead}
	if len(position.Ahead) > 0 {
		o.Holders = t.readHolders(ctx)
		t.classify(ctx, o.Holders) // the queue may not know the kind yet
		own := queue.Job{Channel: t.stage.Channel, Kind: t.kind}
		o.Waiting = slices.DeleteFunc(o.Waiting, func(j queue.Job) bool { return own.Passes(&j) })
		if len(o.Waiting) > 0 && t.takesOver(ctx, o.Contention) {
			o.Waiting = nil
		}
	}
	if len(o.Waiting) > 0 {
		o.refusal = fmt.Errorf("channel %s: %w", t.stage.Channel, errJobsAhead)
		// A job may have been killed. That takes a minute to find out, and must not make the next one fail.
		o.isBrief = !position.IsCertain && !t.waiting.hasTimeLeft() && (len(o.Holders) == 0 || isRollingBack(o.Holders))
	} else if o.refusal = t.beginUnlessClaimed(ctx, position.Overtaken); isInUse(o.refusal) {
		o.Holders = t.readHolders(ctx)
		o.isBrief = errors.Is(o.refusal, release.ErrRollingBack) || isRollingBack(o.Holders)
	} else {
		return nil, o.refusal
	}
	if t.place != nil && (t.flags.waits() || o.isBrief) {
		t.classify(ctx, o.Holders)
		t.place.Update(ctx, t.kind, findStalled(o.Holders) != nil)
	}
	o.next = t.advise(ctx, o)
	return o, nil
}

// beginUnlessClaimed makes an attempt, unless another channel still holds a service. An attempt reads all reports.
func (t *turn) beginUnlessClaimed(ctx context.Context, overtaken []queue.Begun) error {
	isForeign := func(h status.Holder) bool { return h.Channel != t.stage.Channel }
	if t.claimed != nil && slices.ContainsFunc(t.readHolders(ctx), isForeign) {
		return t.claimed
	}
	err := t.begin(ctx, t.releases.After(overtaken))
	if t.claimed = nil; isClaimed(err) {
		t.claimed = err
	}
	return err
}

// errJobsAhead has the exit code of a release in the way.
var errJobsAhead = message.Error(message.Text("other jobs go first"), record.ErrRuns)

func (t *turn) checkPosition(ctx context.Context) (queue.Turn, error) {
	if t.place == nil {
		return queue.Turn{}, nil
	}
	return t.place.Check(ctx)
}

func (t *turn) readHolders(ctx context.Context) []status.Holder {
	return status.ReadHolders(ctx, t.store, t.stage.Channel, t.stage.Add...)
}

// classify finds out once whether the job goes first. That reads the reports, so a job that need not wait skips it.
func (t *turn) classify(ctx context.Context, holders []status.Holder) {
	if t.isClassified {
		return
	}
	var active []*sdk.Channel
	for _, h := range holders {
		if h.Channel != t.stage.Channel {
			active = append(active, h.Rules)
		}
	}
	t.kind, t.isClassified = t.releases.Urgency(ctx, t.stage.Plan, active), true
	if t.flags.shouldReplace && !t.flags.waits() { // the line of an operator in an outage, whose failures may not be counted
		t.kind = cmp.Or(t.kind, queue.Fix)
	}
}

// ownRelease returns the unfinished release of the job's channel, or nil.
func (t *turn) ownRelease(holders []status.Holder) *record.Record {
	if len(holders) == 0 || holders[0].Channel != t.stage.Channel {
		return nil
	}
	return holders[0].Record
}

// takesOver reports whether the job may replace the release in its way. The jobs before it may all be waiting for that.
// A plan with the name of that release gets its answer at once too.
//
// A job that waits leaves the release to an earlier one that may replace it too. If an abort ends the release, the job
// only aborts it, and keeps its turn.
func (t *turn) takesOver(ctx context.Context, c status.Contention) bool {
	last := t.ownRelease(c.Holders)
	switch {
	case last == nil, !t.flags.shouldReplace:
		return false
	case last.Release() == t.stage.Release:
		return true
	case !t.releases.MayReplace(ctx, last, t.stage.Plan):
		return false
	case !t.flags.waits():
		return true
	case slices.ContainsFunc(c.Waiting, func(j queue.Job) bool { return mayReplace(j, last) }):
		return false
	case !last.EndsWithAbort():
		return true
	}
	if err := t.releases.AbortFor(ctx, last, t.stage.Release); err != nil && ctx.Err() == nil {
		t.client.Out.Logf("warning: release %s is still in the way: %v\n", last.Release(), err)
	}
	return false
}

// mayReplace reports whether the flags and the services of a waiting job let it replace a stopped release.
func mayReplace(j queue.Job, rec *record.Record) bool {
	namesAll := len(record.Without(rec.ChangedServices(), j.Changes)) == 0
	return j.Replaces && j.Channel == rec.Channel && (namesAll || rec.HasChangedNoCode())
}

// advise returns the next command, or "".
func (t *turn) advise(ctx context.Context, o *obstacle) string {
	last, stalled := t.ownRelease(o.Holders), findStalled(o.Holders)
	isOwnWork := last != nil && slices.ContainsFunc(release.NamedServices(t.stage.Plan), last.DeploysService)
	switch {
	case o.isBrief, isOwnWork && errors.Is(o.refusal, release.ErrNotReplaced): // that refusal has the line
		return ""
	case last != nil && !t.flags.shouldReplace && t.releases.MayReplace(ctx, last, t.stage.Plan):
		return fmt.Sprintf("%s (replaces release %s)", t.line("--replace"), last.Release())
	case stalled != nil && isAbandoned(stalled):
		return stalled.Timeline.Next.Text(stalled.Channel)
	case stalled != nil && stalled.Record == nil && !stalled.Rules.IsActive():
		return adviseToEnd(stalled)
	case !t.flags.waits():
		return t.line("--wait 1h") + " (waits for its turn)"
	case len(o.Holders) > 0:
		return "bluegreen status " + o.Holders[0].Channel
	}
	return "bluegreen get"
}

// isAbandoned reports whether a release has stopped, and no operator holds it on purpose. Any team may then move it on.
func isAbandoned(h *status.Holder) bool {
	return h.Record != nil && h.Status != record.Paused && h.Status != record.Waiting && h.Timeline.Next.Command != ""
}
