package releases

import (
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// selectByService names the last release of a service, and its channel. isDone means that it is rolled back already.
func (r *rollback) selectByService(ctx context.Context, service string) (isDone bool, err error) {
	last, inForce, err := r.releases.LastReleaseOf(ctx, service)
	switch {
	case err != nil:
		return false, err
	case r.channel != "" && r.channel != last.Channel:
		return false, fmt.Errorf("rollback: %w: the last release of service %s is in channel %s; nothing was changed; to undo it: bluegreen rollback %[3]s %s",
			record.ErrIllegal, service, last.Channel, last.Release)
	}
	r.channel, r.release = last.Channel, last.Release
	if !last.IsTakenBack() {
		r.client.Out.Logf("%s: the last release of service %s is %s, by %s\n", r.channel, service, last.Release, last.By)
		return false, nil
	}
	why := fmt.Sprintf("%s, the last release of service %s, is rolled back already", last.Release, service)
	if inForce != nil {
		why += fmt.Sprintf("; to undo %s too: bluegreen rollback %s %s", inForce.Service(service), inForce.Channel, inForce.Release)
	}
	return true, r.leaveUnchanged(why)
}

// findEarlier returns the named release of the archive if it is completed. Without an error, nil means that it is rolled
// back already.
func (r *rollback) findEarlier(ctx context.Context) (*record.Record, error) {
	rec, err := r.releases.Find(ctx, r.channel, r.release)
	switch {
	case errors.Is(err, record.ErrNoRelease):
		return nil, fmt.Errorf("rollback: %w: %s is not the last release of channel %s, and no earlier one has this name; nothing was changed; "+
			"\"bluegreen releases %[3]s\" lists them, and --service selects the last release of a service", record.ErrIllegal, r.release, r.channel)
	case err != nil, rec.State.Status == record.Completed:
		return rec, err
	case rec.Summary().IsTakenBack():
		return nil, r.leaveUnchanged("release " + r.release + " is rolled back already")
	}
	return nil, release.RefuseEarlier(rec, message.Text("it was not completed"))
}

// undoCompleted rolls a completed release back, as soon as no other release holds its services.
func (r *rollback) undoCompleted(ctx context.Context, rec *record.Record) error {
	r.release = rec.Release() // other releases may end during a wait
	r.releases = r.releases.Reopening(rec)
	if r.waiting == nil {
		r.waiting = newWaiting(r.client, r.store, r.otherReleaseTimeout)
	}
	defer r.leaveQueue(ctx)
	for {
		err := r.undo(ctx, rec)
		if errors.Is(err, release.ErrUnchanged) {
			r.client.Out.Logf("%v\n", err)
			return nil
		}
		if !isInUse(err) && !r.waiting.outlasts(err) || r.hasBegun {
			return err
		}
		if err := r.awaitHolders(ctx, rec, err); err != nil {
			return err
		}
	}
}

// awaitHolders blocks until the releases in the way have ended. The waiting jobs then let the rollback go first.
func (r *rollback) awaitHolders(ctx context.Context, rec *record.Record, refusal error) error {
	for isFirst := true; ; isFirst = false {
		o := &obstacle{refusal: refusal, Holders: status.ReadHolders(ctx, r.store, r.channel)}
		if len(o.Holders) == 0 && !isFirst {
			return nil
		}
		if o.isBrief = isRollingBack(o.Holders); len(o.Holders) > 0 && !o.isBrief {
			o.next = adviseToEnd(&o.Holders[0])
		}
		if r.otherReleaseTimeout == 0 && o.next != "" {
			o.Waiting = status.ReadWaiting(ctx, r.store, r.channel)
			o.next += "; with --wait 1h, this command waits for that end, and goes before all waiting jobs"
		}
		if r.place == nil && !r.isDryRun && (r.otherReleaseTimeout > 0 || o.isBrief) {
			r.place = enterQueue(ctx, r.client, r.store, queue.Job{Channel: r.channel, Release: r.release, Changes: rec.ChangedServices(), Kind: queue.Rollback})
		}
		if r.place != nil {
			r.place.Update(ctx, queue.Rollback, findStalled(o.Holders) != nil)
		}
		if r.isDryRun {
			return r.waiting.explain(ctx, o)
		}
		if err := r.waiting.pauseFor(ctx, o); err != nil {
			return err
		}
	}
}

func (r *rollback) leaveQueue(ctx context.Context) {
	if r.place != nil {
		r.place.Leave(ctx, false)
		r.place = nil
	}
}

// confirm asks an operator in a terminal whether a rollback may begin although later releases may need its code.
func (r *rollback) confirm(ctx context.Context, p *release.RollbackPreview) error {
	if !p.NeedsConfirmation || r.isConfirmed || r.isDryRun || r.client.Terminal == nil {
		return nil
	}
	r.client.Activity.Set("waiting for an answer", 0)
	if r.isConfirmed = r.client.Confirm(ctx, "roll back all the same?"); !r.isConfirmed {
		return fmt.Errorf("rollback: %w: it was not confirmed; nothing was changed", record.ErrIllegal)
	}
	return nil
}
