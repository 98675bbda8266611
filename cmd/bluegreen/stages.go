package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// stageFlag adds the flag that selects one stage of a plan.
func stageFlag(cmd *cobra.Command, stage *string, usage string) {
	cmd.Flags().StringVar(stage, "stage", "", usage)
}

// stage is one stage of a plan, or a plan without stages.
type stage struct {
	*plan.Plan
	text   string
	nacos  plan.Nacos
	manual bool
	before *stage // the stage that must be completed first; nil for the first stage
}

// stagesOf returns the stages of a plan, or only the selected one. A plan without stages counts as
// one stage.
func stagesOf(text string, p *plan.Plan, only string) (all []*stage, err error) {
	var before *stage
	for i, name := range p.StageNames() {
		q, err := p.At(name)
		if err != nil {
			return nil, err
		}
		s := &stage{Plan: q, text: text, before: before}
		if name != "" {
			s.nacos, s.manual = p.Stages[i].Nacos, p.Stages[i].Manual
		}
		if only == "" || name == only {
			all = append(all, s)
		}
		before = s
	}
	if len(all) == 0 {
		_, err := p.At(only)
		return nil, usageError{err}
	}
	return all, nil
}

// at returns a copy of the app that uses another Nacos.
func (a *app) at(place plan.Nacos) *app {
	there := *a
	there.target.place = place
	return &there
}

// applyOptions has the flags of apply.
type applyOptions struct {
	isAsked  bool // the operator has selected the stage explicitly
	replaces bool
	wait     time.Duration
}

// applyStages runs the stages one after the other.
func (a *app) applyStages(ctx context.Context, all []*stage, how applyOptions) error {
	for _, s := range all {
		if s.before != nil && !a.dryRun {
			if err := a.at(s.before.nacos).passed(ctx, s.before); err != nil {
				return err
			}
		}
		if err := a.at(s.nacos).applyStage(ctx, s, how); err != nil {
			return err
		}
	}
	return nil
}

// passed returns an error unless the stage is completed with the same plan.
func (a *app) passed(ctx context.Context, s *stage) error {
	return a.withRunner(ctx, func(r *run.Runner) error {
		rec, err := r.Get(ctx, s.Channel)
		if err != nil {
			return fmt.Errorf("stage %s: %w", s.Stage, err)
		}
		return rec.Passed(s.text, s.Stage)
	})
}

func (a *app) applyStage(ctx context.Context, s *stage, how applyOptions) error {
	return a.withRunner(ctx, func(r *run.Runner) error {
		rec, err := r.Get(ctx, s.Channel)
		switch known := err == nil && rec.Release() == s.Release && rec.Stage == s.Stage; {
		case err != nil && !errors.Is(err, run.ErrNoRelease):
			return err
		case known && s.Stage != "" && rec.Passed(s.text, s.Stage) == nil:
			a.printf("stage %s: release %s is completed\n", s.Stage, s.Release)
			return nil
		case known && !rec.State.Over() && (!how.replaces || rec.Plan == s.text):
		case s.manual && !how.isAsked && !a.dryRun:
			return fmt.Errorf("stage %s: %w: begin it with --stage %s", s.Stage, errPerson, s.Stage)
		default:
			if err := a.beginStage(ctx, r, s, how); err != nil {
				return err
			}
		}
		if a.dryRun {
			return nil
		}
		return a.runRelease(ctx, r, s.Channel)
	})
}

// beginStage stores the release of a stage. While another release has the channel or one of its
// services, it tries again until the time of --wait is over.
func (a *app) beginStage(ctx context.Context, r *run.Runner, s *stage, how applyOptions) error {
	begin := r.BeginStage
	if how.replaces {
		if a.dryRun {
			return usagef("apply: --replace may abort the release, so it cannot be combined with --dry-run")
		}
		begin = r.Replace
	}
	for end, said := time.Now().Add(how.wait), ""; ; {
		_, err := begin(ctx, s.text, s.Stage)
		rule, isRefused := errors.AsType[*store.RuleError](err)
		isTaken := errors.Is(err, run.ErrRuns) || errors.Is(err, sdk.ErrConflict) || isRefused && rule.Rule == store.S3
		if !isTaken || a.dryRun || !time.Now().Before(end) {
			return err
		}
		if said != err.Error() {
			said = err.Error()
			fmt.Fprintf(a.streams.Err, "waiting until %s at most: %s\n", stamp(end), said)
		}
		if !pause.For(ctx, min(neighbourPoll, time.Until(end))) {
			return context.Cause(ctx)
		}
	}
}

// neighbourPoll is the time between two attempts to begin a release that waits for another one.
const neighbourPoll = 2 * time.Second
