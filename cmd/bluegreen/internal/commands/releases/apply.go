package releases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// applyFlags contains the flags of apply.
type applyFlags struct {
	stage               string // "": all stages
	release             *input.ReleaseFlags
	shouldReplace       bool
	otherReleaseTimeout time.Duration
}

func (f *applyFlags) waits() bool { return f.otherReleaseTimeout > 0 }

func (f *applyFlags) addBeginFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.shouldReplace, "replace", false, "replace the channel's release if it is aborted, paused, has failed or has no runner, or if this plan changes its versions")
	cmd.Flags().DurationVar(&f.otherReleaseTimeout, "wait", 0, "how long to wait for another release that uses the channel or one of its services")
}

func newApplyCommand(g *session.Globals) *cobra.Command {
	r := newRunner(g.NewClient())
	var f applyFlags
	cmd := &cobra.Command{
		Use: "apply FILE", Short: "Run a release by its plan",
		Long: `This command stores the release in Nacos and runs it. Where the plan waits for a person, run
"bluegreen promote CHANNEL" in another terminal. The commands pause, abort, retry and rollback
work the same way.

--set gives a service its version, so the file needs neither release nor deploy.versions. The name
then follows from the versions, unless --release gives it. With --set, a version that a gate has
aborted in any channel is refused, unless you add --allow-aborted. The name of a completed release
is refused in --release while a later release of its services is in force.

The release does not depend on this process. If the process exits, run the same command again,
or "bluegreen run CHANNEL" next to that file, on any machine; several may run at the same time.
This host remembers the commands of the plan, so run and rollback need no file here. Other code or
documents need a new release name, except in a hotfix of deploy.versions, and in the correction
of a release that has deployed nothing (see --replace).
Other edits of the file have no effect. If the release is completed and still in force, apply
exits 0. --dry-run shows what apply would store; "bluegreen plan" shows the steps of the release.

After an abort by a gate, a release with versions rolls back by itself, and apply exits 10.
A manual step or keepAborted in the plan makes it wait for an operator instead. If the last
runner is interrupted, it first takes the share from new code that nobody has accepted.

In a pipeline, add --fail-fast: apply then exits 10 when the release stays aborted or has failed,
instead of waiting for an operator. --wait makes it wait for another release that uses the
channel or one of its services. Waiting jobs begin in the order in which they came; a revert and
the fix of an outage go first. A job exits 5 if a later one has released its services meanwhile.

--replace starts a hotfix instead of a release that is aborted, paused, has failed or has no
runner; the hotfix continues with the colour that is drained. A plan that keeps the release name
and changes deploy.versions also replaces a running release. With --set, the command or its file
must name each service that the replaced release changes. It then also replaces a release that
waits for an operator; with --wait, it replaces neither that nor a paused one.

A plan with stages runs stage by stage. A stage starts after the previous one was completed with
the same text; completed stages are skipped. --stage runs one stage only, even if the plan
requires a manual start.`,
		Example: "bluegreen apply release.yaml --set order=2.4.1\nbluegreen apply release.yaml --fail-fast --wait 1h",
		Args:    usage.ExactArgs("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			stages, err := f.release.ReadStages(g.Out, args[0], f.stage)
			if err != nil {
				return err
			}
			for _, s := range stages {
				if err := errors.Join(notify.Check(s.Notify, value.LookupEnv), verdict.CheckVariables(s.Gates)); err != nil { // before the first stage
					return exit.AsUsageError(fmt.Errorf("%w [missing-variable]", err))
				}
			}
			if err := input.ReadConfigFiles(filepath.Dir(args[0]), stages); err != nil {
				return err
			}
			if args[0] != "-" {
				r.appliedFile = args[0]
			}
			return applyStages(cmd.Context(), r, stages, f)
		},
	}
	f.addBeginFlags(cmd)
	f.release = input.AddReleaseFlags(cmd.Flags())
	r.addAcceptFlag(cmd)
	input.AddStageFlag(cmd, &f.stage, "run only this stage of the plan")
	return r.bindCommand(cmd, session.RunReleaseFlags|session.FlagDryRun)
}

// applyStages runs the stages one after the other.
func applyStages(ctx context.Context, r *runner, stages []*input.Stage, f applyFlags) error {
	for _, stage := range stages {
		stage.Job.Waits = f.waits()
		if stage.Previous != nil && !r.client.IsDryRun {
			if err := checkStageCompleted(ctx, r.forStage(stage.Previous), stage.Previous, stage.ConfigFiles); err != nil {
				return err
			}
		}
		if err := applyStage(ctx, r.forStage(stage), stage, f); err != nil {
			return err
		}
	}
	return nil
}

// checkStageCompleted returns an error unless the stage is completed with the same plan.
func checkStageCompleted(ctx context.Context, r *runner, stage *input.Stage, configFiles map[string]string) error {
	return r.withReleaseRunner(ctx, func(_ *store.Store, releases *release.Runner) error {
		rec, err := releases.Get(ctx, stage.Channel)
		if err != nil {
			return fmt.Errorf("stage %s: %w", stage.Stage, err)
		}
		return cmp.Or(rec.Passed(stage.PlanText, stage.Stage), checkSameConfigFiles(rec, configFiles))
	})
}

func applyStage(ctx context.Context, r *runner, stage *input.Stage, f applyFlags) error {
	return r.withReleaseRunner(ctx, func(s *store.Store, releases *release.Runner) error {
		r.client.WarnIfNoProcess(ctx, s)
		if r.client.IsDryRun {
			writeCommands(r.client.Out.Stderr, stage.Plan)
		} else {
			r.give(given.Of(stage.Plan))
		}
		b := &beginning{r.client, s, releases, stage, f}
		stored, err := b.beginInTurn(ctx, b.findStored, stage.Job.Line)
		switch isCompleted := stored != nil && stored.State.Over(); {
		case errors.Is(err, release.ErrUnchanged):
			r.client.Out.Logf("%v\n", err)
			return r.acceptUnchanged(err)
		case err != nil:
			return err
		case isCompleted && stage.Stage != "":
			r.client.Out.Printf("stage %s: release %s is completed\n", stage.Stage, stage.Release)
			return nil
		case isCompleted:
			r.client.Out.Logf("release %s is still in force; nothing is deployed\n", stage.Release)
			return printReleaseState(r.client.Out, stored)
		case r.client.IsDryRun:
			return nil
		}
		return r.runToEnd(ctx, s, releases, stage.Channel)
	})
}
