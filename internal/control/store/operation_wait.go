package store

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/internal/wait/barrier"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// convergenceBlockers returns the blockers of the condition that all expected processes follow the
// document.
func (op *operation) convergenceBlockers(r *roster.Roster) []fleet.Blocker {
	doc := toFleetDocument(op.doc)
	if op.settings.protectsUsers() {
		doc.Channel = op.waiveFaultyServices(r, op.settings.Course.MayCross)
	}
	blockers := r.ConvergenceBlockers(doc, op.RequiredProcesses)
	if c := op.settings.Course; c != nil && c.DefersMissing {
		blockers = slices.DeleteFunc(blockers, isMissing)
	}
	return fleet.SortBlockers(blockers)
}

// waiveFaultyServices returns a copy of the document for one check. It waives the services that lack processes or have
// a wrong version, if their calls may use the other colour. Their callers would never converge.
func (op *operation) waiveFaultyServices(r *roster.Roster, mayCross func(service string) bool) *sdk.Channel {
	ch := op.doc.Clone()
	faults := slices.Concat(r.TooFewProcessesBlockers(ch, op.RequiredProcesses), r.WrongVersionBlockers(ch, sdk.Blue), r.WrongVersionBlockers(ch, sdk.Green))
	setWaived(ch, func(service string, color sdk.Color) bool {
		isFaulty := slices.ContainsFunc(faults, func(b fleet.Blocker) bool { return b.Service == service && b.Color == color })
		if isFaulty && mayCross(service) {
			return true
		}
		return ch.IsWaived(service, color)
	})
	return ch
}

// isInterchangeable reports whether the calls to a service may use either colour: the rules allow that, and expect the
// same version on both. If all versions are equal, they do not show which services have changed, and the result is false.
func (op *operation) isInterchangeable(service string) bool {
	versions := op.doc.Versions
	if op.doc.WhenEmpty == sdk.Fail || versions == nil {
		return false
	}
	return versions.Blue[service] == versions.Green[service] && !maps.Equal(versions.Blue, versions.Green)
}

// blockersOfPresent is like ConvergenceBlockers without the missing processes.
func (op *operation) blockersOfPresent(r *roster.Roster) []fleet.Blocker {
	return slices.DeleteFunc(op.convergenceBlockers(r), isMissing)
}

func isMissing(b fleet.Blocker) bool { return b.Kind == fleet.KindMissing }

// Await waits until cond returns no blockers. It ends early if the limit is exceeded (unless
// forced), if another author replaces the document, or if the context ends.
func (op *operation) Await(ctx context.Context, what message.Message, limit time.Duration, cond func(*roster.Roster) []fleet.Blocker) error {
	return op.await(ctx, what, limit, func(ctx context.Context) ([]fleet.Blocker, int) { return op.observeProcesses(ctx, cond) })
}

// await is [operation.Await] with a function that returns the results of [operation.observeProcesses].
func (op *operation) await(ctx context.Context, what message.Message, limit time.Duration, observe func(context.Context) ([]fleet.Blocker, int)) error {
	var processes int
	var readTime time.Duration
	end, _ := barrier.Barrier[fleet.Blocker]{ // Check returns no error
		Limit:    limit,
		Elapsed:  op.store.Documents().StartStopwatch(),
		Interval: func(s waitState) time.Duration { return op.pollInterval(s.After, readTime) },
		Check: func(ctx context.Context) (blockers []fleet.Blocker, _ error) {
			began := time.Now()
			blockers, processes = observe(ctx)
			readTime = time.Since(began)
			op.trySaveRoster(ctx, len(blockers) == 0)
			return blockers, nil
		},
		Blocked: func(s waitState) error {
			op.emitWaitEvents(what, limit, s)
			return op.checkDocumentNotReplaced(ctx)
		},
	}.Wait(ctx)
	if len(end.Blockers) > 0 {
		if end.Cause != nil || !op.settings.Force {
			return op.newWaitError(what, end)
		}
		op.forcedWaits = append(op.forcedWaits, fmt.Sprintf("%s at revision %d: %s", what, op.doc.Revision, fleet.Summarize(end.Blockers)))
	}
	op.settings.emit(Passed{Channel: op.doc.Name, Revision: op.doc.Revision, What: what, Took: end.After, Processes: processes, Forced: end.Blockers})
	return nil
}

type waitState = barrier.State[fleet.Blocker]

func (op *operation) newWaitError(what message.Message, end waitState) error {
	return &WaitError{Channel: op.doc.Name, What: what, Revision: op.doc.Revision, After: end.After, Holds: end.Blockers, Cause: end.Cause}
}

// emitWaitEvents emits the blockers of a wait if they have changed, or if a progress event is due.
func (op *operation) emitWaitEvents(what message.Message, limit time.Duration, s waitState) {
	if s.Changed {
		op.lastProgressAt = time.Now()
		op.settings.emit(Waiting{Channel: op.doc.Name, Revision: op.doc.Revision, What: what, Holds: s.Blockers})
	}
	op.emitProgress(what, s.After, limit, s.Blockers)
}

const (
	minPollInterval    = 20 * time.Millisecond // shortest interval between two reads of the reports
	pollIntervalFactor = 4                     // reads take at most 1/pollIntervalFactor of the time, and prolong a wait by at most that fraction
)

// pollInterval returns the interval until the next read of the reports. after is the duration of
// the wait so far, readTime that of the last read. The interval is short at first, and never longer
// than WithPoll allows.
func (op *operation) pollInterval(after, readTime time.Duration) time.Duration {
	return min(op.settings.PollInterval, max(minPollInterval, after/pollIntervalFactor, readTime*pollIntervalFactor))
}

// checkDocumentNotReplaced returns an error if another author has replaced the document, because the wait
// would then prove nothing. It reads the document at most once a second.
func (op *operation) checkDocumentNotReplaced(ctx context.Context) error {
	if time.Since(op.documentCheckedAt) < time.Second {
		return nil
	}
	op.documentCheckedAt = time.Now()
	text, err := op.store.backend.Load(ctx, sdk.ChannelDataID(op.doc.Name))
	if err != nil || text == op.doc.Text {
		return nil // an operation that needs the backend reports that it is unreachable
	}
	if ch, err := sdk.ParseChannel(text); err == nil {
		if ch.Revision < op.doc.Revision {
			return nil // an older document: this member of the backend's cluster lags behind
		}
		return textReplacedBy.NewError(ch.Publish.By, ch.Revision, reader.Note(ch.Publish.Note), sdk.ErrConflict)
	}
	return textReplaced.NewError(sdk.ErrConflict)
}

// awaitConverged waits until all expected processes have converged, within the store's limit.
func (op *operation) awaitConverged(ctx context.Context) error {
	return op.Await(ctx, waitConverged.New(), op.settings.Timeout, op.convergenceBlockers)
}

// registryReadInterval is the interval between two reads of the registry in a wait.
const registryReadInterval = 2 * time.Second

// awaitBeforePublish waits for a condition that must be true before the first publish. It reads the
// process reports and the registry, if there is one.
func (op *operation) awaitBeforePublish(ctx context.Context, what message.Message, cond func(*roster.Roster) []fleet.Blocker) error {
	end, err := barrier.Barrier[fleet.Blocker]{
		Limit: op.settings.Timeout, Elapsed: op.store.Documents().StartStopwatch(), Interval: barrier.FixedInterval[fleet.Blocker](registryReadInterval),
		Check: func(ctx context.Context) ([]fleet.Blocker, error) {
			if err := op.ReadRegistry(ctx); err != nil {
				return nil, err
			}
			blockers, _ := op.observeProcesses(ctx, cond)
			return blockers, nil
		},
		Blocked: func(s waitState) error { op.emitWaitEvents(what, op.settings.Timeout, s); return nil },
	}.Wait(ctx)
	if err = cmp.Or(err, end.Cause); err != nil || len(end.Blockers) == 0 {
		return err
	}
	if !op.settings.Force {
		return op.newWaitError(what, end)
	}
	op.forcedWaits = append(op.forcedWaits, what.String()+": "+fleet.Summarize(end.Blockers))
	return nil
}

// Delay waits for d. It emits events, but checks no condition.
func (op *operation) Delay(ctx context.Context, purpose message.Message, d time.Duration) error {
	if d <= 0 {
		return nil
	}
	op.announceDelay(purpose, d)
	for began := time.Now(); time.Since(began) < d; op.emitProgress(purpose, time.Since(began), d, nil) {
		left := d - time.Since(began)
		if op.settings.ProgressInterval > 0 {
			left = min(left, op.settings.ProgressInterval)
		}
		if !pause.For(ctx, left) {
			return context.Cause(ctx)
		}
	}
	return context.Cause(ctx)
}

// emitProgress emits a [Progress] event if the interval of WithProgress has passed.
func (op *operation) emitProgress(what message.Message, after, limit time.Duration, blockers []fleet.Blocker) {
	if op.settings.ProgressInterval > 0 && time.Since(op.lastProgressAt) >= op.settings.ProgressInterval {
		op.lastProgressAt = time.Now()
		op.settings.emit(Progress{Channel: op.doc.Name, What: what, After: after, Limit: limit, Holds: blockers})
	}
}

// announceDelay emits the event that begins a wait for a fixed time.
func (op *operation) announceDelay(purpose message.Message, d time.Duration) {
	op.settings.emit(Settling{Channel: op.doc.Name, What: purpose, For: d})
	op.lastProgressAt = time.Now()
}
