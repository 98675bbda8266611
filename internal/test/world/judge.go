package world

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// The promises, as keys of [Result.Broken]. docs/limits.md has them with their exceptions.
const (
	sticky       = "mixed versions"
	weighted     = "wrong share"
	silent       = "work on a drained colour"
	oneConsumer  = "message without one owner"
	oneRun       = "shard without one run"
	failSafe     = "healthy call failed"
	stayedInZone = "users stayed on a lost colour that fails"
	gentle       = "too many registrations"
	judged       = "bad code not stopped"
	proven       = "release went on without evidence"
	guarded      = "a question turned the protection off"
	reversible   = "rollback incomplete"
	quick        = "rollback withdrew the old code"
	harmless     = "harm not announced"
	careful      = "a move of the runner did harm"
	revived      = "witness left a half dead"
	transparent  = "call repeated"
	unattended   = "orderly release needed a person"
	truthful     = "timeline is untrue"
	helpful      = "next action is refused"
	wellAdvised  = "next action does harm"
	stuck        = "stuck"
	wrongEnd     = "wrong end"
	invalid      = "invalid story"
)

// judge knows what users have met and what the machines run. Of the product, it reads only the
// published rules, the state of the release and its output.
type judge struct {
	world         *world
	hasSeenFault  atomic.Bool // an event was not orderly
	hasTurnedBack atomic.Bool // an abort or a rollback has begun

	findingsMu    sync.Mutex
	broken, notes map[string]string
	misjudged     map[string]string

	mu                sync.Mutex
	counts            Result
	isCertified       sdk.PerColor[bool]  // from a deployment until the colour opens
	isOldCodeReplaced bool                // a deployment of green has begun
	lastOpenRevision  sdk.PerColor[int64] // the last revision in which the colour was not out
	hasSeenOverload   bool
	rulesSince        time.Time
	split             sdk.PerColor[int] // requests under the present rules
	registrations     map[string]int64  // by process and record: the revision that justifies its last write
	lastSuccess       time.Time         // of a request
	lastHarm          time.Time
	attempt           attempt
	evidence          evidence
	moves             moveLog
	ledger            ledger
	night             nightLog
}

func (j *judge) init(w *world) {
	j.world, j.broken, j.notes = w, map[string]string{}, map[string]string{}
	j.registrations, j.counts.Work = map[string]int64{}, map[string]int{}
	j.counts.StoppedBy = ByNobody
	j.counts.window = w.window
	j.misjudged = map[string]string{}
}

// breaks records a broken promise, which fails the story.
func (j *judge) breaks(promise, format string, args ...any) {
	j.keepFirst(j.broken, "BROKEN", promise, fmt.Sprintf(format, args...))
}

// note records an exception to a promise, or a need for a person. The kind must be a key of [maxRates].
func (j *judge) note(kind, format string, args ...any) {
	if _, hasLimit := maxRates[kind]; !hasLimit {
		j.breaks(invalid, "the count %q has no limit; add it to maxRates", kind)
	}
	j.keepFirst(j.notes, "NOTE", kind, fmt.Sprintf(format, args...))
}

func (j *judge) keepFirst(examples map[string]string, label, kind, text string) {
	j.findingsMu.Lock()
	defer j.findingsMu.Unlock()
	if _, isKnown := examples[kind]; !isKnown {
		examples[kind] = fmt.Sprintf("at %.1f s: %s", j.world.elapsed().Seconds(), text)
		j.world.logf("%s %s: %s", label, kind, text)
	}
}

// checkSetup fails the story for an error that no event explains.
func (j *judge) checkSetup(err error) {
	if err != nil {
		j.breaks(invalid, "%v", err)
	}
}

// finish judges the final state, and returns the result.
func (j *judge) finish() Result {
	w := j.world
	j.checkNoGaps()
	j.checkLedger()
	if w.record.Load().State.Over() && !w.operator.hasLostPlan.Load() && w.Application == nil && !w.hasNeighborhood() {
		j.checkEnd()
	}
	return j.findings()
}

// findings returns what the judge has recorded so far.
func (j *judge) findings() (r Result) {
	w := j.world
	withLock(&j.mu, func() {
		r = j.counts
		r.Work = maps.Clone(r.Work)
		r.Deployments = slices.Clone(r.Deployments)
		r.Failures = slices.Clone(j.ledger.failed)
	})
	withLock(&j.findingsMu, func() { r.Misjudged = maps.Clone(j.misjudged) })
	withLock(&j.findingsMu, func() { r.Broken, r.Notes = maps.Clone(j.broken), maps.Clone(j.notes) })
	withLock(&w.schedule.mu, func() { r.Moments = maps.Clone(w.schedule.moments) })
	withLock(&w.journal.mu, func() { r.Journal = w.journal.text.String() })
	withLock(&w.pipeline.mu, func() { r.Jobs = slices.Clone(w.pipeline.jobs) })
	r.Record = *w.record.Load()
	return r
}
