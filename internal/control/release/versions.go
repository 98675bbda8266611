package release

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// PreviewServices returns what a plan would do to each service. If the channel has an unfinished release, the plan
// counts as its replacement, unless its job lacks a service of that release. The error wraps [record.ErrIllegal] if the release would be refused for its versions.
// PreviewServices changes nothing.
func (r *Runner) PreviewServices(ctx context.Context, text, stage string) (timeline.Services, error) {
	b, err := r.readPendingRelease(ctx, text, stage)
	if err != nil {
		return timeline.Services{}, err
	}
	b.isReplacement = b.hasUnfinishedRelease() && r.job.checkMayTakeOver(b.previousRelease, b.record.ParsedPlan(), false) == nil
	if err := r.reader().RecordVersions(ctx, b.record, b.previousRelease, b.takeOver()); err != nil {
		return timeline.Services{}, err
	}
	return timeline.Of(b.record, timeline.Input{}).Services, nil
}

// checkChangesCode returns an error if a release without changed documents has nothing to do.
func checkChangesCode(rec *record.Record) error {
	switch {
	case rec.Replaces != nil, rec.Stage != "": // the next stage needs the release of this one
	case rec.ParsedPlan().IsConfigOnly():
		return textSameContent.NewError(rec.Channel, ErrUnchanged)
	case rec.ChangesNoCode():
		return textSameVersions.NewError(rec.Channel, ErrUnchanged)
	}
	return nil
}

// findDrift describes how the channel differs from the record of a completed release. A controller compares them itself.
func (r *Runner) findDrift(ctx context.Context, rec *record.Record, st *store.Status) []message.Message {
	if rec.State.Status != record.Completed || rec.ParsedPlan().Deploy.Controller != nil {
		return nil
	}
	found := rec.Drift(st)
	if slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Revision > st.Channel.Revision }) {
		if err := r.store.CheckLost(ctx, rec.Channel); err != nil {
			found = append(found, message.OfError(err))
		}
	}
	return found
}

// refuseDrift returns an error if a rollback without force would undo anything else than its release.
func (r *Runner) refuseDrift(ctx context.Context, rec *record.Record, st *store.Status) error {
	found := r.findDrift(ctx, rec, st)
	switch {
	case rec.IsReopened() && rec.IsUndone(st):
		return textAlreadyUndone.NewError(rec.Channel, ErrUnchanged, rec.Release())
	case len(found) == 0, r.store.IsForced():
		return nil
	}
	p, _ := r.readPast(ctx, rec.Channel) // it only explains the refusal
	for _, later := range p.successors(rec.Summary()) {
		found = append(found, later.Message())
	}
	byPlan := obstacleApplyPlan.New()
	if fields := rec.WayBack(); fields != "" {
		byPlan = obstacleApplyPlanFrom.New(fields)
	}
	target := rec.Channel
	if rec.IsReopened() {
		target += " " + rec.Release()
	}
	return textChannelDrifted.NewError(record.Rollback, record.ErrIllegal, rec.Channel, rec.Release(), message.JoinWith(store.IndentedLines, found...), byPlan, target)
}

// maxComparedReleases limits the archived releases that the preview of a rollback reads.
const maxComparedReleases = 10

// describeDoubtsAboutRollback names what a forced rollback of a completed release ignores, and the versions that it
// installs although a release has taken them back. It leaves out what it cannot read.
func (r *Runner) describeDoubtsAboutRollback(ctx context.Context, rec *record.Record) (lines []message.Message) {
	if rec.State.Status != record.Completed {
		return nil
	}
	if r.store.IsForced() {
		if st, err := r.store.Status(ctx, rec.Channel); err == nil {
			lines = r.findDrift(ctx, rec, st)
		}
	}
	history := append(r.loadArchivedRecords(ctx, rec.Channel), rec)
	for _, service := range rec.KnownServices() {
		c := rec.ChangeOf(service)
		if release := record.TakenBackBy(history, service, c.From); c.IsChanged && release != "" {
			lines = append(lines, obstacleTakenBack.New(service, c.From, release))
		}
	}
	return lines
}

// loadArchivedRecords returns the newest readable records of the archive, oldest first.
func (r *Runner) loadArchivedRecords(ctx context.Context, channel string) (records []*record.Record) {
	_, earlier, _ := r.loadReleases(ctx, channel)
	for _, e := range slices.Backward(earlier[:min(len(earlier), maxComparedReleases)]) {
		if rec, _ := r.loadArchived(ctx, e); rec != nil {
			records = append(records, rec)
		}
	}
	return records
}
