package store

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// stepFacts adds to a snapshot what an operation has read in addition to the reports. It may be nil.
type stepFacts func(*preflight.Snapshot, *preflight.Channel)

// Findings runs the checks of a moment on the reports that the operation has read last. The caller holds the lock
// of the roster.
func (op *operation) Findings(r *roster.Roster, at preflight.Moment, add stepFacts) preflight.Findings {
	s := op.settings.newSnapshot(op.doc.Channel, r.Roster)
	s.Need, s.Unreadable, s.Channels[0].ListedAddresses = op.RequiredProcesses, op.unreadable, op.listedAddresses
	if add != nil {
		add(s, s.Channels[0])
	}
	return preflight.Run(s, at)
}

// Check runs the checks of a moment, and applies [operation.enforce].
func (op *operation) Check(ctx context.Context, at preflight.Moment, add stepFacts) error {
	var found preflight.Findings
	op.roster.WithLock(func(r *roster.Roster) { found = op.Findings(r, at, add) })
	op.barUncoloredCode(ctx, found)
	return op.enforce(found)
}

// enforce returns a [*transition.RuleError] if a finding refuses the step. Otherwise it emits the warnings, each one once
// in an operation. It ignores the findings that make a step wait.
func (op *operation) enforce(found preflight.Findings) error {
	if err := newRefusal(op.doc.Channel, found); err != nil {
		return err
	}
	for _, f := range found.With(preflight.Warn, preflight.FailAtEnd) {
		if text := f.String(); !slices.Contains(op.warnings, text) {
			op.warnings = append(op.warnings, text)
			op.Warn(f.Message())
		}
	}
	return nil
}

// awaitDeployment is like [operation.Await] for the processes of a deployment. It runs the checks after each read of
// the reports, so a refusal ends the wait at once. add gets the result of cond.
func (op *operation) awaitDeployment(ctx context.Context, what message.Message, cond func(*roster.Roster) []fleet.Blocker, add func([]fleet.Blocker) stepFacts) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var refusal error
	search := straySearch{searchedAt: time.Now()}
	err := op.await(ctx, what, op.settings.Timeout, func(ctx context.Context) ([]fleet.Blocker, int) {
		var found preflight.Findings
		blockers, processes := op.observeProcesses(ctx, func(r *roster.Roster) []fleet.Blocker {
			blockers := cond(r)
			found = op.Findings(r, preflight.Deployed, func(s *preflight.Snapshot, c *preflight.Channel) {
				s.Strays = search.found
				if facts := add(blockers); facts != nil {
					facts(s, c)
				}
			})
			return append(blockers, found.Blockers()...)
		})
		search.update(ctx, op, blockers)
		op.barUncoloredCode(ctx, found)
		if refusal = op.enforce(found); refusal != nil {
			stop(refusal)
		}
		return blockers, processes
	})
	return cmp.Or(refusal, err)
}

// straySearchInterval is the time between two searches of a deployment that lacks processes.
const straySearchInterval = 10 * time.Second

// straySearch looks for the processes that a deployment misses in the other namespaces that their peers know.
type straySearch struct {
	found      []fleet.StrayProcess
	searchedAt time.Time
}

func (s *straySearch) update(ctx context.Context, op *operation, blockers []fleet.Blocker) {
	lacksProcesses := slices.ContainsFunc(blockers, func(b fleet.Blocker) bool { return b.Kind == fleet.KindShort })
	if lacksProcesses && time.Since(s.searchedAt) >= straySearchInterval {
		s.found, s.searchedAt = op.store.findStrays(ctx, op.reports), time.Now()
	}
}
