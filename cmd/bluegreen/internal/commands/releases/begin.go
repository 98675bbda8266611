package releases

import (
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// beginning stores the release of one stage, or finds that it is stored already.
type beginning struct {
	client   *session.Client
	store    *store.Store
	releases *release.Runner
	stage    *input.Stage
	flags    applyFlags
}

// findStored returns the running or completed release that the stage repeats, or nil.
func (b *beginning) findStored(ctx context.Context) (*record.Record, error) {
	rec, err := b.releases.Get(ctx, b.stage.Channel)
	if err != nil && !errors.Is(err, record.ErrNoRelease) {
		return nil, err
	}
	if err != nil || rec.Release() != b.stage.Release || rec.Stage != b.stage.Stage || rec.State.Status == record.GivenUp {
		return nil, nil
	}
	if b.flags.shouldReplace && rec.IsAmendedBy(b.stage.Plan) || b.releases.BeginsAgain(ctx, rec) {
		return nil, nil
	}
	warnings, err := b.releases.CheckRepeat(ctx, rec, b.stage.PlanText)
	for _, text := range warnings {
		b.client.Out.Logf("warning: %s\n", text)
	}
	return rec, err
}

// checkMayStart returns an error if the flags do not allow the stage to begin.
func (b *beginning) checkMayStart() error {
	switch {
	case b.stage.IsManual && b.flags.stage == "" && !b.client.IsDryRun:
		return fmt.Errorf("stage %s: %w: start the stage with --stage %[1]s", b.stage.Stage, exit.ErrNeedsOperator)
	case b.flags.shouldReplace && b.client.IsDryRun:
		return exit.Usagef("apply: --replace cannot be combined with --dry-run, because --replace may abort the release; \"bluegreen plan\" shows what the replacement changes")
	}
	return nil
}

// begin makes one attempt to store the release.
func (b *beginning) begin(ctx context.Context, releases *release.Runner) error {
	stage, begin := b.stage, releases.BeginStage
	if b.flags.shouldReplace {
		begin = releases.Replace
	}
	rec, err := begin(ctx, stage.PlanText, stage.Stage)
	if err != nil {
		return err
	}
	if rec.Facts.Warning != "" && b.client.IsDryRun { // otherwise the first line of the log has it
		b.client.Out.Logf("warning: %s\n", rec.Facts.Warning)
	}
	printer.WriteServices(b.client.Out.Stderr, timeline.Of(rec, timeline.Input{}).Services)
	b.logRisksWithoutRamp()
	return nil
}

// logRisksWithoutRamp prints the risks that the fields of a plan cause, if it has no ramp.
func (b *beginning) logRisksWithoutRamp() {
	if len(b.stage.Ramp.Steps) > 0 {
		return
	}
	forecast, err := preview.Look(b.stage.Plan, preview.Estate{})
	if err != nil {
		return // the step that breaks a rule reports it
	}
	for _, risk := range forecast.Risks {
		if risk.Field != "" {
			b.client.Out.Logf("risk: %s\n", risk)
		}
	}
}

// enterQueue gives a job its place. Without a place, the job only loses its order, so a failure is no error.
func enterQueue(ctx context.Context, client *session.Client, s *store.Store, job queue.Job) *queue.Place {
	if client.IsDryRun {
		return nil
	}
	job.By = client.Author
	place, err := queue.Enter(ctx, s, job)
	if err != nil && ctx.Err() == nil {
		client.Out.Logf("warning: this job has no place among the waiting ones: %v\n", err)
	}
	return place
}
