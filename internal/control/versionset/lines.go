package versionset

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/barrier"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// Lines reads and changes lines. Its methods are safe for concurrent use, also by several
// processes. If two of them change a line at the same time, the second one gets
// [sdk.ErrConflict].
type Lines struct {
	store *store.Store
	cfg   config
}

// New returns the lines in the backend of a store. Published documents contain the store's author
// and note.
func New(s *store.Store, opts ...Option) *Lines { return &Lines{s, newConfig(s, opts)} }

// seriesIndex is the content of the document [catalog.VersionSets].
type seriesIndex struct {
	APIVersion string   `yaml:"apiVersion"`
	Lines      []string `yaml:"lines"`
}

func (n *seriesIndex) Validate() error { return nil }

func parseSeriesIndex(text string) (n seriesIndex, err error) {
	if text != "" {
		err = sdk.Read(text, &n)
	}
	n.APIVersion = sdk.APIVersion
	return n, err
}

// Names returns the names of all lines, sorted.
func (l *Lines) Names(ctx context.Context) ([]string, error) {
	text, err := l.store.Load(ctx, catalog.VersionSets)
	if err != nil {
		return nil, err
	}
	n, err := parseSeriesIndex(text)
	return n.Lines, err
}

// Line returns the document of a line. The error wraps [line.ErrNoLine] if the line does not
// exist.
func (l *Lines) Line(ctx context.Context, name string) (*line.Line, error) {
	now, _, err := l.loadSeries(ctx, name)
	return now, err
}

func (l *Lines) loadSeries(ctx context.Context, name string) (*line.Line, string, error) {
	text, err := l.store.Load(ctx, line.DataID(name))
	if err == nil && text == "" {
		err = line.ErrNoLine
	}
	if err != nil {
		return nil, "", fmt.Errorf("version sets of %s: %w", name, err)
	}
	now, err := line.Parse(text)
	if err != nil {
		return nil, text, fmt.Errorf("version sets of %s: %w", name, err)
	}
	return now, text, nil
}

// Processes returns the processes that follow a line, and those that have disappeared and may
// have left units. It records in the notes since when a process has been gone.
func (l *Lines) Processes(ctx context.Context, now *line.Line) ([]Process, error) {
	reports, err := l.store.Agents(ctx)
	if err != nil {
		return nil, fmt.Errorf("version sets of %s: failed to read the process reports: %w", now.Name, err)
	}
	present := subscribedProcesses(now.Name, reports)
	noted, err := line.Holders(ctx, l.cfg.unitRecords, now.Name)
	if err != nil {
		return present, fmt.Errorf("version sets of %s: failed to read the recorded units of work: %w", now.Name, err)
	}
	all := present
	for _, o := range noted {
		next := markIfProcessGone(o, now, present, time.Now())
		if next == nil || next.Gone != o.Gone {
			err = errors.Join(err, line.EditHolder(ctx, l.cfg.unitRecords, now.Name, o.Boot, func(was *line.Holder) *line.Holder {
				if was == nil {
					return nil
				}
				return markIfProcessGone(*was, now, present, time.Now())
			}))
		}
		if next != nil && !next.Gone.IsZero() {
			all = append(all, Process{Service: o.Service, Host: o.Host, PID: o.PID, Boot: o.Boot, Units: o.Units, Gone: next.Gone})
		}
	}
	if err != nil {
		return all, fmt.Errorf("version sets of %s: failed to record the vanished processes: %w", now.Name, err)
	}
	return all, nil
}

// Add adds a version set to a line. New units do not take it before a [Swap]. If the line does
// not exist, Add creates it with this set, and all new units take the set. A repeated call with
// the same set has no effect.
func (l *Lines) Add(ctx context.Context, name string, set line.Set) (*line.Line, error) {
	if err := l.createSeriesIfMissing(ctx, name, set); err != nil {
		return nil, err
	}
	err := l.store.Edit(ctx, catalog.VersionSets, func(text string) (string, error) {
		n, err := parseSeriesIndex(text)
		if err != nil || slices.Contains(n.Lines, name) {
			return text, err
		}
		n.Lines = append(n.Lines, name)
		slices.Sort(n.Lines)
		return sdk.Render(n)
	})
	if err != nil {
		return nil, err
	}
	return l.Move(ctx, name, newAddSetStep(set))
}

// createSeriesIfMissing creates a line if it does not exist.
func (l *Lines) createSeriesIfMissing(ctx context.Context, name string, set line.Set) error {
	if _, _, err := l.loadSeries(ctx, name); !errors.Is(err, line.ErrNoLine) {
		return err
	}
	all, err := l.store.History(ctx, HistoryOf(name))
	if err == nil && len(all) > 0 {
		err = &RefusedError{name, "the version set document is missing, but its history exists: run \"bluegreen line repair\""}
	}
	if err != nil {
		return err
	}
	sign := l.store.Sign("create with " + set.Name)
	set.By, set.At = sign.By, sign.At
	next := newDocument(name, set)
	next.Revision, next.Publish = 1, sign
	return l.publishDocument(ctx, next, "")
}

// maxPublishAttempts limits how often Move tries a step that is retried after a conflict.
const maxPublishAttempts = 10

// Move publishes the result of a step and waits until all processes follow. It returns the
// published document. If processes do not follow in time, the error is a [*HeldError] that names
// them.
func (l *Lines) Move(ctx context.Context, name string, step Step) (*line.Line, error) {
	sign := l.store.Sign(step.description)
	if step.needsOperator && !l.store.HasAuthorAndNote() {
		return nil, fmt.Errorf("version sets of %s: %s: %w", name, step.description, store.ErrOperatorRequired)
	}
	for i := 1; ; i++ {
		now, text, err := l.loadSeries(ctx, name)
		if err != nil {
			return nil, err
		}
		next, err := step.apply(now, l.highestReportedRevision(ctx, now), sign)
		if err != nil {
			return now, err
		}
		if next != now {
			err = l.publishDocument(ctx, next, text)
		}
		switch {
		case err == nil:
			return next, l.awaitConverged(ctx, next)
		case !step.retryOnConflict || i == maxPublishAttempts || !errors.Is(err, sdk.ErrConflict):
			return now, err
		}
	}
}

// highestReportedRevision returns the highest revision that a process follows. It returns 0 if the reports cannot
// be read, so that a step remains possible.
func (l *Lines) highestReportedRevision(ctx context.Context, now *line.Line) int64 {
	reports, err := l.store.Agents(ctx)
	if err != nil {
		l.emitWarning(now, err)
	}
	return highestRevision(subscribedProcesses(now.Name, reports))
}

func (l *Lines) emitWarning(now *line.Line, err error) {
	l.cfg.emitEvent(store.Warned{Channel: "line " + now.Name, Text: message.OfError(err)})
}

// publishDocument replaces the document old with next, and adds next to the history.
func (l *Lines) publishDocument(ctx context.Context, next *line.Line, old string) error {
	text, err := next.Document()
	if err == nil {
		err = l.store.Replace(ctx, line.DataID(next.Name), text, old)
	}
	if errors.Is(err, sdk.ErrConflict) {
		if other, loadErr := l.Line(ctx, next.Name); loadErr == nil {
			err = fmt.Errorf("%w: revision %d by %s (%s)", err, other.Revision, other.Publish.By, other.Publish.Note)
		}
	}
	if err != nil {
		return fmt.Errorf("version sets of %s: revision %d not published: %w", next.Name, next.Revision, err)
	}
	entry := documents.Entry{Revision: next.Revision, At: next.Publish.At, By: next.Publish.By, Note: next.Publish.Note, Document: text}
	if err := l.store.Remember(ctx, HistoryOf(next.Name), entry); err != nil {
		l.emitWarning(next, fmt.Errorf("the revision could not be added to the history: %w", err))
	}
	return nil
}

// HistoryOf returns the name for [store.Store.History] that selects the documents of a line.
func HistoryOf(name string) string { return "line:" + name }

// awaitConverged waits until all processes that follow the line have its current document.
func (l *Lines) awaitConverged(ctx context.Context, now *line.Line) error {
	what := message.Text("all processes to apply the change")
	b := barrier.Barrier[fleet.Blocker]{
		Limit: l.cfg.timeout, Interval: barrier.FixedInterval[fleet.Blocker](l.cfg.pollInterval),
		Check: func(ctx context.Context) ([]fleet.Blocker, error) {
			reports, err := l.store.Agents(ctx)
			blockers := convergenceBlockers(subscribedProcesses(now.Name, reports), now)
			if err != nil {
				blockers = append(blockers, fleet.Blocker{Kind: fleet.KindUnreadable, Detail: message.OfError(err)})
			}
			return blockers, nil
		},
		Blocked: func(s waitState) error { l.emitBlockersIfChanged(now, what, s); return nil },
	}
	if l.cfg.dryRun {
		b.Limit = 0
	}
	end, err := b.Wait(ctx)
	if len(end.Blockers) == 0 || l.cfg.dryRun {
		return err
	}
	return newWaitError(now, what, end.After, end.Blockers, end.Cause)
}

type waitState = barrier.State[fleet.Blocker]

// emitBlockersIfChanged emits an event if the blockers of a wait have changed.
func (l *Lines) emitBlockersIfChanged(now *line.Line, what message.Message, s waitState) {
	if s.Changed {
		l.cfg.emitEvent(store.Waiting{Channel: "line " + now.Name, Revision: now.Revision, What: what, Holds: s.Blockers})
	}
}

// HeldError reports a wait that ended without success. It wraps a [*store.WaitError] with the
// blockers.
type HeldError struct{ waitErr *store.WaitError }

func newWaitError(now *line.Line, what message.Message, after time.Duration, blockers []fleet.Blocker, cause error) error {
	return &HeldError{&store.WaitError{Channel: now.Name, What: what, Revision: now.Revision, After: after, Holds: blockers, Cause: cause}}
}

// Error returns the condition of the wait and its blockers, one per line.
func (e *HeldError) Error() string {
	return "version sets of " + strings.TrimPrefix(e.waitErr.Error(), "channel ")
}

// Unwrap returns the [*store.WaitError].
func (e *HeldError) Unwrap() error { return e.waitErr }
