package run

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/notify"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// interruptionTimeout limits the reads of an interrupted runner, and then its messages. CI systems kill a
// cancelled job after about ten seconds.
const interruptionTimeout = 3 * time.Second

// AnnounceInterruption returns a text for the operator after the context of [Runner.Run] has ended: where the
// traffic is, whether another process watches it, and how to go on. If no runner is left, it also tells the
// receivers of the plan. It works although ctx has ended.
func (r *Runner) AnnounceInterruption(ctx context.Context, channel string) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), interruptionTimeout)
	defer cancel()
	next := fmt.Sprintf("run \"bluegreen run %s\" to continue, or \"bluegreen rollback %[1]s\" to return to the old code", channel)
	rec, err := r.Get(ctx, channel)
	if err != nil {
		return fmt.Sprintf("the state of the release is unknown, and it may be left without a runner: %v\n%s", err, next)
	}
	state := fmt.Sprintf("release %s is %s", rec.Release(), rec.State.StatusText())
	if rec.State.Over() {
		return state
	}
	state += fmt.Sprintf(" at step %q", rec.Step())
	traffic := "the traffic split is unknown"
	if ch, err := r.loadChannel(ctx, channel); err == nil {
		traffic = rec.describeTraffic(ch)
	}
	if hasRunner, _ := r.HasRunner(ctx, rec); hasRunner || r.isRunByController(rec) { // after an error, a needless message is better than none
		return fmt.Sprintf("%s; %s\nanother process continues the release", state, traffic)
	}
	const danger = "no process runs the release, so nothing watches the traffic"
	r.notifyUnattended(ctx, rec, "the last runner was interrupted: "+danger+"; "+traffic, next)
	return fmt.Sprintf("%s; %s\n%s\n%s", state, traffic, danger, next)
}

// describeTraffic returns the share and the code of each colour.
func (r *Record) describeTraffic(ch *sdk.Channel) string {
	describe := func(color sdk.Color) string {
		code := r.Code.Of(color).Wants
		if ch.StageOf(color) == sdk.Out {
			return color.String() + " is drained"
		}
		return fmt.Sprintf("%s has %.4g %% of the traffic on the %s code", color, 100*ramp.PartOf(ch.Share, color), code)
	}
	return describe(sdk.Blue) + ", " + describe(sdk.Green)
}

// notifyUnattended tells the receivers of the plan that the release needs a runner.
func (r *Runner) notifyUnattended(ctx context.Context, rec *Record, why, next string) {
	n, now := r.newNotifier(ctx), time.Now().UTC()
	n.lastNotifiedRevision = rec.Revision
	if n.notifyChanges(rec); n.sender == nil { // this only opens the sender
		return
	}
	n.sender.Send(notify.Message{
		APIVersion: sdk.APIVersion, Event: plan.NeedsPerson, Channel: rec.Channel, Release: rec.Release(), Stage: rec.Stage, At: now, By: r.author,
		ID:   path.Join(rec.Stage, rec.Channel, rec.Release(), strconv.FormatInt(now.UnixMilli(), 10), "unattended"),
		Step: rec.Step().String(), Status: string(rec.State.Status), Why: why, Note: rec.note(), IsRollback: rec.State.IsRollback(),
		Next: next, Commands: "run rollback", Text: fmt.Sprintf("%s: release %s: %s", rec.Channel, rec.Release(), why),
	})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), interruptionTimeout)
	defer cancel()
	n.sender.Close(ctx)
}
