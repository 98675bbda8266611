package release

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Job describes the command line that begins a release. A pipeline types it with nobody watching, so its flags decide what
// the runner refuses. The zero Job stands for a plan that has all its versions and its name.
type Job struct {
	// File and Stage are the arguments of the command, for advice.
	File, Stage string
	// Versions has the values of --set.
	Versions map[string]string
	// Name is the value of --release.
	Name string
	// AllowsAborted lets --set deploy a version that a gate has aborted.
	AllowsAborted bool
	// Waits means that the command waits for another release.
	Waits bool
}

// WithJob sets the command line that the runner serves.
func WithJob(j Job) Option { return optionFunc(func(r *Runner) { r.job = j }) }

// After returns a runner for a job that the jobs of these releases have overtaken. It refuses to undo their versions.
func (r *Runner) After(overtaken []queue.Begun) *Runner {
	late := *r
	late.overtaken = overtaken
	return &late
}

// Line returns the command with further flags.
func (j Job) Line(flags ...string) string {
	words := []string{"bluegreen apply", "FILE"}
	if j.File != "" {
		words[1] = message.ShellWord(j.File)
	}
	if j.Stage != "" {
		words = append(words, "--stage", message.ShellWord(j.Stage))
	}
	for _, service := range slices.Sorted(maps.Keys(j.Versions)) {
		words = append(words, "--set", message.ShellWord(service+"="+j.Versions[service]))
	}
	if j.Name != "" {
		words = append(words, "--release", message.ShellWord(j.Name))
	}
	if j.AllowsAborted {
		words = append(words, "--allow-aborted")
	}
	return strings.Join(append(words, flags...), " ")
}

// ErrNotReplaced is wrapped by the refusal of a job that may not take a release over. The refusal has the command that may.
var ErrNotReplaced = message.Declare("job.not-replaced", "this command does not replace it").NewError()

// ErrOvertaken is wrapped by the refusal of a job that would undo the release of a later one. It wraps [sdk.ErrConflict].
var ErrOvertaken = message.Error(message.Declare("job.older-than-release", "this job is older than the release in force").New(), sdk.ErrConflict)

var (
	textLeavesServices = message.Declare("job.leaves-services", "channel %s: %w: %s; %w, because it does not name %s; to replace it: %s")
	textWaitsForPerson = message.Declare("job.waits-for-person", "channel %s: %w: %s; with --wait, %w while it is %s; to replace it: %s")
	textSharedName     = message.Declare("job.shared-name",
		"channel %s: %w: release %s changes %s, and this command has the same name for other services; give each job its own name with --release, or name all services: %s")
	textOlderJob  = message.Declare("job.older", "channel %s: %w: release %s is completed, and %s; to go back to its versions: %s")
	textOvertaken = message.Declare("job.overtaken",
		"channel %s: %w: %s; nothing was deployed; to release the older version all the same, run this command again")
)

// checkMayTakeOver returns an error if --replace would let the job change a service that it does not name, or end the
// pause or the wait of an operator.
func (j Job) checkMayTakeOver(last *record.Record, p *plan.Plan, hasRunner bool) error {
	if j.Versions == nil || !last.ListsVersions() {
		return nil
	}
	isHeld := last.State.Status == record.Paused || last.State.Status == record.Waiting
	if isLeft := last.State.Status == record.Failed || !hasRunner && !isHeld; isLeft && last.HasChangedNoCode() {
		return nil
	}
	if left := last.ServicesMissingIn(p); len(left) > 0 {
		whole := j
		whole.Versions = last.VersionsToKeep(left)
		maps.Copy(whole.Versions, j.Versions)
		if last.Release() == p.Release {
			return textSharedName.NewError(last.Channel, record.ErrIllegal, last.Release(), strings.Join(left, ", "), whole.Line("--replace"))
		}
		return textLeavesServices.NewError(last.Channel, record.ErrRuns, last.Release(), ErrNotReplaced, strings.Join(left, ", "), whole.Line("--replace"))
	}
	if isHeld && j.Waits {
		return textWaitsForPerson.NewError(last.Channel, record.ErrRuns, last.Release(), ErrNotReplaced, last.State.Status.Message(), j.Line("--replace"))
	}
	return nil
}

// MayReplace reports whether the state and the services of an unfinished release let [Runner.Replace] begin a plan in
// its place.
func (r *Runner) MayReplace(ctx context.Context, last *record.Record, p *plan.Plan) bool {
	isRenamed := last.Release() != p.Release || last.IsAmendedBy(p)
	return !last.State.Over() && isRenamed && r.checkNotRollingBack(ctx, last) == nil && r.checkMayReplace(ctx, last, p) == nil
}

// checkMayReplace returns an error if an unfinished release may still make progress, or is not for this job to replace.
func (r *Runner) checkMayReplace(ctx context.Context, last *record.Record, p *plan.Plan) error {
	hasRunner := r.mayHaveRunner(ctx, last)
	isFixInWait := r.job.Versions != nil && last.State.Status == record.Waiting && last.ListsVersions()
	switch {
	case isStopped(last), !hasRunner, isFixInWait, last.IsAmendedBy(p):
		return r.job.checkMayTakeOver(last, p, hasRunner)
	case r.job.Waits, r.job.checkMayTakeOver(last, p, hasRunner) != nil: // a pause would not help
		return textOtherRelease.NewError(last.Channel, record.ErrRuns, last.Release())
	}
	return textStopBeforeReplace.NewError(last.Channel, record.ErrRuns, last.Release(), last.State.Status.Message())
}

// BeginsAgain reports whether the job repeats the name of a completed release whose services have had a later one. Such a
// job cannot continue the stored release.
func (r *Runner) BeginsAgain(ctx context.Context, completed *record.Record) bool {
	if completed.State.Status != record.Completed || r.job.Versions == nil && r.job.Name == "" {
		return false
	}
	p, err := r.readPast(ctx, completed.Channel)
	return err == nil && len(p.successors(completed.Summary())) > 0
}

// refuseOlderJob returns an error if a new release would undo that of a later job.
func (r *Runner) refuseOlderJob(p past, rec *record.Record) error {
	if err := r.refuseRepeatedJob(p, rec); err != nil { // first, because another run would not help
		return err
	}
	for _, service := range rec.Summary().Services {
		e := p.find(func(e *archiveEntry) bool {
			return e.Service(service.Name).Brings(service.From) && (e.isCompleted() || e.Ended.IsZero())
		})
		if e != nil && slices.ContainsFunc(r.overtaken, func(b queue.Begun) bool { return b.Channel == e.Channel && b.Release == e.Release }) {
			return textOvertaken.NewError(rec.Channel, ErrOvertaken, (&successor{e.Summary, service.Name, service.From}).Message())
		}
	}
	return nil
}

// refuseRepeatedJob is the part of [Runner.refuseOlderJob] for a job that runs again. A pipeline gives a release the name
// of its commit, so a completed name marks such a job.
func (r *Runner) refuseRepeatedJob(p past, rec *record.Record) error {
	if r.job.Name == "" || !isLastStage(rec) { // an earlier stage must pass again before the last one may begin
		return nil
	}
	own := p.find(func(e *archiveEntry) bool {
		return e.Channel == rec.Channel && e.Release == rec.Release() && e.Stage == rec.Stage && e.isCompleted()
	})
	if own == nil {
		return nil
	}
	for _, later := range p.successors(own.Summary) {
		if c := rec.ChangeOf(later.Service); c.IsChanged && c.From == later.Version {
			unnamed := r.job
			unnamed.Name = ""
			return textOlderJob.NewError(rec.Channel, record.ErrIllegal, rec.Release(), later.Message(), unnamed.Line())
		}
	}
	return nil
}

func isLastStage(rec *record.Record) bool {
	whole, err := plan.Parse(rec.Plan)
	return err != nil || slices.Index(whole.StageNames(), rec.Stage) == len(whole.StageNames())-1
}

// Urgency returns why a plan may begin before the waiting jobs, or "". active has the rules of the releases that hold its
// services, because processes count their failures only for those. After an error, the plan waits for its turn.
func (r *Runner) Urgency(ctx context.Context, p *plan.Plan, active []*sdk.Channel) queue.Kind {
	if all, err := r.readPast(ctx, p.Channel); err == nil && all.reverts(p.Deploy.Versions) {
		return queue.Revert
	}
	own, err := r.client().Rules(ctx, p.Channel)
	if err != nil {
		return ""
	}
	for _, ch := range append([]*sdk.Channel{own}, active...) {
		reports, err := r.store.ChannelReports(ctx, ch)
		if err != nil {
			continue
		}
		levels := baseline.Read(ch, reports, time.Now()).Sample(time.Time{}, sdk.Colors[:]...)
		for _, service := range record.Without(NamedServices(p), slices.Concat(p.Add, p.Remove)) {
			if ch.Has(service) && (levels.OfService(service).IsFailing() || isDown(service, reports)) {
				return queue.Fix
			}
		}
	}
	return ""
}

// isDown reports whether no colour has a process of a service.
func isDown(service string, reports []sdk.Report) bool {
	return !slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Service == service && r.Identity.Lane == "" })
}

// NamedServices returns the services that a plan names, sorted. It is empty if the plan may change all services.
func NamedServices(p *plan.Plan) []string {
	if p.Deploy.Versions == nil && len(p.Deploy.Services) == 0 {
		return nil
	}
	names := slices.AppendSeq(slices.Concat(p.Deploy.Services, p.Add, p.Remove), maps.Keys(p.Deploy.Versions))
	slices.Sort(names)
	return slices.Compact(names)
}
