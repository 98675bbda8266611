package releases

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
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
	if b.flags.shouldReplace && rec.IsAmendedBy(b.stage.Plan) {
		return nil, nil
	}
	warnings, err := b.releases.CheckRepeat(ctx, rec, b.stage.PlanText)
	for _, text := range warnings {
		b.client.Out.Logf("warning: %s\n", text)
	}
	return rec, err
}

// begin makes one attempt to store the release.
func (b *beginning) begin(ctx context.Context) error {
	stage, begin := b.stage, b.releases.BeginStage
	switch {
	case stage.IsManual && b.flags.stage == "" && !b.client.IsDryRun:
		return fmt.Errorf("stage %s: %w: start the stage with --stage %s", stage.Stage, exit.ErrNeedsOperator, stage.Stage)
	case b.flags.shouldReplace && b.client.IsDryRun:
		return exit.Usagef("apply: --replace cannot be combined with --dry-run, because --replace may abort the release; \"bluegreen plan\" shows what the replacement changes")
	case b.flags.shouldReplace:
		begin = b.releases.Replace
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

// beginRetryInterval is the time between two attempts to begin a release that waits for another one.
const beginRetryInterval = 2 * time.Second

// retryWhileInUse repeats an attempt while another release uses the channel or one of its services,
// until the time of --wait is over. It always waits for a release that rolls back by itself.
func (b *beginning) retryWhileInUse(ctx context.Context, attempt func() error) error {
	for deadline, logged := time.Now().Add(b.flags.otherReleaseTimeout), ""; ; {
		err := attempt()
		rule, isRefused := errors.AsType[*transition.RuleError](err)
		if isInUse := errors.Is(err, record.ErrRuns) || errors.Is(err, sdk.ErrConflict) || isRefused && rule.Rule == transition.RuleS3; !isInUse {
			return err
		}
		limit, interval := "", beginRetryInterval
		if !errors.Is(err, release.ErrRollingBack) {
			err = b.withUnattendedReleases(ctx, err)
			limit, interval = " until "+message.Stamp(deadline)+" at the latest", min(interval, time.Until(deadline))
		}
		if b.client.IsDryRun || interval <= 0 {
			return err
		}
		if logged != err.Error() {
			logged = err.Error()
			b.client.Out.Logf("waiting%s: %s\n", limit, logged)
			b.client.Activity.Set("waiting: "+logged, 0)
		}
		if !pause.For(ctx, interval) {
			return context.Cause(ctx)
		}
	}
}

// withUnattendedReleases adds to a refusal which of the releases in the way no process runs.
func (b *beginning) withUnattendedReleases(ctx context.Context, refusal error) error {
	channels := []string{b.stage.Channel}
	doc, docErr := b.store.Document(ctx, b.stage.Channel)
	if ix, err := b.store.Index(ctx); err == nil && docErr == nil {
		for _, service := range slices.Concat(doc.Services, b.stage.Add) {
			if owner := ix.Owners[service]; owner != "" && !slices.Contains(channels, owner) {
				channels = append(channels, owner)
			}
		}
	}
	for _, channel := range channels {
		rec, err := b.releases.Get(ctx, channel)
		if err != nil {
			continue
		}
		if gone, ok := errors.AsType[*release.UnattendedError](b.releases.Attended(ctx, rec)); ok {
			refusal = fmt.Errorf("%w; %w", refusal, gone)
			if channel == b.stage.Channel && gone.Controller == "" && !b.flags.shouldReplace {
				refusal = fmt.Errorf("%w; to replace it with this plan, add --replace", refusal)
			}
		}
	}
	return refusal
}
