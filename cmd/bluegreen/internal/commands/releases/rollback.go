package releases

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newRollbackCommand(g *session.Globals) *cobra.Command {
	r := newRunner(g.NewClient())
	back, service := &rollback{runner: r}, ""
	cmd := &cobra.Command{
		Use: "rollback CHANNEL [RELEASE] | rollback --service SERVICE", Short: "Take users off the new code by the quickest way, from any state",
		Long: `This command reverts the last release of the channel, and first says how. While a colour still
has the old code, that colour gets all traffic at once. Otherwise the command deploys the old code
to one colour and gives it all traffic. Then it restores the other colour. It has no gates and no
hold times, and works if the new code fails, hangs or is down.

It deploys as the plan of that release says, with BLUE_GREEN_RESTORE=true, so run it where you run
apply. If it cannot deploy from here, a process that still runs the release does that, and this
command waits for it. It exits 0 when both colours have the old code, and 10 if new code still runs
without a colour. If it is interrupted or a step has failed, run it again. A release that has
deployed nothing ends even if its script fails again. In a release by hand, it shifts the traffic
and deploys nothing.

It executes that deployment only if this host has applied it, or if a plan or template in the
working directory or in --plan has it. Otherwise it first shifts the traffic as far as it can, and
then shows the text. A terminal asks, and --accept-commands accepts it.

It also restores the configuration documents of the release. If one was edited after the release,
it needs --force, which discards the edit. It needs --force too if a released service has got
another version or has left the channel since then, or if Nacos has lost the channel's rules.

A name selects an earlier release, and --service the last release of a service, in any channel.
An earlier release must be completed, and its services must still run its versions. It must not
have changed configuration, added or removed a service, or used a controller. For other releases,
the command prints the versions that lead back. The command names the later releases of direct
callers, producers and consumers, and then asks if it runs in a terminal. If another release holds
the services, it says how to end that one; with --wait, it waits, and goes before all waiting jobs.

In a pipeline, name the release. With --if-faulty, the command rolls back only the last release,
and only after an abort by a gate, a failed deployment, or a runner that was interrupted before the
new code was accepted. It leaves every other stop to an operator, and exits 0. It exits 10 if the
drained colour does worse with the old code too, and gives that colour no traffic.`,
		Example: `bluegreen rollback checkout --note "wrong totals"
bluegreen rollback --service order --dry-run`,
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("service") {
				if service == "" || len(args) > 1 {
					return exit.Usagef("rollback: --service needs the name of a service, and selects the release itself")
				}
				return nil
			}
			return usage.RequireFirstArg("CHANNEL", 2)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return r.withReleaseRunner(cmd.Context(), func(s *store.Store, releases *release.Runner) error {
				if back.isConditional {
					releases = releases.Unasked()
				}
				args = append(args, "", "")
				back.store, back.releases, back.channel, back.release = s, releases, args[0], args[1]
				if service != "" {
					if isDone, err := back.selectByService(cmd.Context(), service); isDone || err != nil {
						return err
					}
				}
				return back.execute(cmd.Context())
			})
		},
	}
	cmd.Flags().BoolVar(&back.isDryRun, "dry-run", false, "show what the rollback would do, and change nothing")
	cmd.Flags().BoolVar(&back.isConditional, "if-faulty", false, "roll back only if a gate has aborted the release, a deployment has failed, or the runner has left unaccepted code")
	cmd.Flags().StringVar(&service, "service", "", "undo the last release of this service, as a whole")
	cmd.Flags().DurationVar(&back.otherReleaseTimeout, "wait", 0, "how long to wait for another release that uses the channel or one of its services")
	r.addPlanFlags(cmd)
	return r.bindCommand(cmd, session.RunReleaseFlags)
}

// rollback is one execution of the command.
type rollback struct {
	*runner
	store    *store.Store
	releases *release.Runner
	channel  string
	release  string // "": the last one
	isDryRun bool
	// isConditional means that only a faulty release is rolled back.
	isConditional       bool
	otherReleaseTimeout time.Duration

	waiting     *waiting     // nil until a completed release is selected
	place       *queue.Place // nil unless the rollback waits
	isConfirmed bool
	hasBegun    bool // the rollback is stored
}

func (r *rollback) execute(ctx context.Context) error {
	rec, manual, err := readRelease(ctx, r.store, r.channel)
	if errors.Is(err, record.ErrNoRelease) && r.isConditional {
		return r.leaveUnchanged("it has had no release")
	}
	if err != nil {
		return err
	}
	isAnother := r.release != "" && (manual != nil || rec.Release() != r.release)
	switch {
	case r.isConditional && isAnother:
		return r.leaveUnchanged(r.release + " is not its last release")
	case r.isConditional && manual == nil && rec.HasFailedTrial():
		r.client.Out.Logf("%s: nothing was changed: a rollback would give users to processes that fail\n", r.channel)
		return printRelease(r.client.Out, readBoard(ctx, r.store, rec), r.events.isVerbose)
	case r.isConditional && manual == nil && rec.State.Over() && rec.HasOwnRollback():
		return r.leaveUnchanged("release " + rec.Release() + " has rolled back by itself")
	case r.isConditional && (manual != nil || !r.releases.IsFaulty(ctx, rec)):
		return r.leaveUnchanged(fmt.Sprintf("no abort by a gate and no failed deployment needs a rollback; see \"bluegreen status %s\"", r.channel))
	case isAnother:
		earlier, err := r.findEarlier(ctx)
		if earlier == nil {
			return err
		}
		return r.undoCompleted(ctx, earlier)
	case manual != nil:
		return r.shiftByHand(ctx, manual)
	case rec.State.Status == record.GivenUp && !rec.State.IsAbandoned:
		return r.confirmOldCode(ctx, rec)
	case rec.State.Status == record.Completed:
		return r.undoCompleted(ctx, rec)
	}
	return r.undo(ctx, rec)
}

// undo shows and executes the rollback of a release.
func (r *rollback) undo(ctx context.Context, rec *record.Record) error {
	p, err := r.releases.PreviewRollback(ctx, r.channel)
	if err == nil {
		err = r.printPreview(p)
	}
	if err == nil {
		err = r.confirm(ctx, p)
	}
	if err != nil {
		return err
	}
	r.events.lastSkippedRevision = rec.Revision
	switch isOffered := r.acceptsCommands || p.Course != release.HandsOver; {
	case p.Course == release.WaitsAtDeployment && !r.isDryRun: // the runner offers the deployment meanwhile
	case p.LacksCommand && isOffered:
		return r.offerDeployment(ctx, rec, p)
	case p.Course == release.HandsOver:
		return r.handOver(ctx, p)
	case p.CannotDeploy != "":
		return r.shiftWithoutDeployment(ctx, p)
	case r.isDryRun:
		return nil
	}
	return r.runHere(ctx, p)
}

// begin lets the engine take the course of a preview. It returns the release with its rollback, if that is stored.
func (r *rollback) begin(ctx context.Context, p *release.RollbackPreview) (*record.Record, error) {
	if r.isDryRun {
		return nil, nil
	}
	done, err := r.releases.Rollback(ctx, p, r.client.Note)
	if done.AbortError != nil {
		r.client.Out.Logf("%v\n", done.AbortError)
	}
	if done.Record != nil {
		r.hasBegun = true
		r.leaveQueue(ctx)
	}
	return done.Record, err
}

// runHere stores the rollback, and executes it.
func (r *rollback) runHere(ctx context.Context, p *release.RollbackPreview) error {
	rec, err := r.begin(ctx, p)
	if err != nil {
		return err
	}
	if p.Aborts && rec.State.RestoresSecondColor() {
		r.printChangedSteps(ctx)
	}
	if err := r.runToEnd(ctx, r.store, r.releases, r.channel); !errors.Is(err, exit.ErrReleaseGivenUp) {
		return err
	}
	if ended, err := r.releases.Get(ctx, r.channel); err == nil { // the result is printed, and the next release may have begun
		return checkAllStopped(ended)
	}
	return nil
}

// leaveUnchanged says why the command rolls nothing back.
func (r *rollback) leaveUnchanged(why string) error {
	r.client.Out.Logf("%s: nothing was changed: %s\n", r.channel, why)
	return nil
}

// printChangedSteps replaces a preview whose abort has become impossible before the rollback was stored.
func (r *rollback) printChangedSteps(ctx context.Context) {
	if p, err := r.releases.PreviewRollback(ctx, r.channel); err == nil { // the log shows the steps in any case
		p.WhyNoAbort = message.Text("its processes have just ended, or their deployment has just begun")
		_ = r.printPreview(p)
	}
}

// confirmOldCode prints a release that has ended with the old code, unless a release by hand has followed.
func (r *rollback) confirmOldCode(ctx context.Context, rec *record.Record) error {
	doc, err := r.store.Document(ctx, r.channel)
	if err != nil {
		return err
	}
	if doc.Release.ByHand && !strings.HasPrefix(doc.Release.ID, rec.Release()) {
		return fmt.Errorf("rollback: %w: channel %s has had a manual release since release %s; release the old version with a plan", record.ErrIllegal, r.channel, rec.Release())
	}
	return printReleaseState(r.client.Out, rec)
}

// shiftWithoutDeployment does the part of a rollback that needs no deployment, and returns an error
// that says how to do the rest.
func (r *rollback) shiftWithoutDeployment(ctx context.Context, p *release.RollbackPreview) error {
	if _, err := r.begin(ctx, p); err != nil {
		return err
	}
	return r.newDeploymentError(p, fmt.Sprintf("run \"bluegreen rollback %s\" where you run apply", strings.TrimSpace(r.channel+" "+r.release)))
}

// offerDeployment is like shiftWithoutDeployment, but does the rest if an operator accepts the stored deployment.
func (r *rollback) offerDeployment(ctx context.Context, rec *record.Record, p *release.RollbackPreview) error {
	missing := r.missingCommands(rec, true)
	if r.isDryRun {
		if r.showMissing(missing); r.acceptsCommands {
			return nil
		}
		return r.newDeploymentError(p, r.howToGive(missing))
	}
	if !r.acceptsCommands { // users must not wait for an answer
		if _, err := r.begin(ctx, p); err != nil {
			return err
		}
	}
	r.client.Activity.Set("waiting for an answer", 0)
	if !r.offer(ctx, missing) {
		return r.newDeploymentError(p, r.howToGive(missing))
	}
	r.release, r.isConditional = rec.Release(), false // this is decided, and another release may begin during the question
	return r.execute(ctx)
}

// newDeploymentError says why a rollback has ended before its deployment, and where the traffic is.
func (r *rollback) newDeploymentError(p *release.RollbackPreview, remedy string) error {
	reason, result := record.ErrIllegal, "nothing was changed"
	if r.isDryRun && (p.Aborts || p.ShiftsFirst) {
		result = "only the traffic would be shifted"
	} else if p.Aborts {
		reason, result = exit.ErrNeedsOperator, "all traffic is on the old code"
	}
	return fmt.Errorf("rollback: %w: the old code cannot be deployed from here: %s; %s; %s", reason, p.CannotDeploy, result, remedy)
}

func (r *rollback) shiftByHand(ctx context.Context, st *store.Status) error {
	color, err := record.ColorToAbort(st)
	if err != nil {
		return err
	}
	p := &release.RollbackPreview{
		Aborts: true, Lead: color, Actions: []string{fmt.Sprintf("shift all traffic to %s, which has the old code", color.Other())},
		Warnings: []message.Message{message.Text(fmt.Sprintf("this release has no plan; deploy the old code to %s yourself, then run open, share and finish", color))},
	}
	if st.Channel.StageOf(color.Other()) == sdk.Out {
		p.Warnings = append(p.Warnings, message.Text(fmt.Sprintf("no process of %s has the new code yet; if you have begun to deploy it, stop that now", color.Other())))
	}
	if err := r.printPreview(p); err != nil || r.isDryRun {
		return err
	}
	return abortByHand(ctx, r.client.Out, r.releases, st)
}

// printPreview prints what the rollback does: as the result of a dry run, and otherwise as progress.
func (r *rollback) printPreview(p *release.RollbackPreview) error {
	out := r.client.Out
	printf := out.Logf
	if r.isDryRun {
		if printf = out.Printf; out.IsStructured() {
			return out.Encode(p)
		}
	}
	if !p.WhyNoAbort.IsZero() {
		printf("%s: the old code must be deployed before it gets traffic, because %s\n", r.channel, p.WhyNoAbort)
	}
	printf("%s: steps of the rollback:\n", r.channel)
	for i, action := range p.Actions {
		printf("  %d. %s\n", i+1, action)
	}
	if r.isDryRun && p.Command != "" && !p.LacksCommand {
		printf("commands:\n  %s\n", p.Command)
	}
	for _, warning := range p.Warnings {
		printf("warning: %s\n", warning)
	}
	return nil
}
