package world

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// moveLimit is how long a move of the runner may leave users worse off. The judge counts in intervals of moveInterval.
	moveLimit    = 30 * time.Second
	moveInterval = 5 * time.Second
	// moveMargin is the part of the requests by which users are worse off.
	moveMargin = 0.05
	// chanceErrors is the number of standard errors that chance exceeds in about 1 of 4,000 comparisons.
	chanceErrors = 3.5
	// deadLimit is how long the half of a witness may lack a service that could run. It covers two slow deployments, and
	// the wait for the first one.
	deadLimit = 5 * time.Minute
	// silenceLimit is how long all requests may fail before people are told.
	silenceLimit = 45 * time.Second
)

// served counts the requests of users, and those that have failed or were slow.
type served struct{ bad, all float64 }

func (s served) plus(o served) served { return served{s.bad + o.bad, s.all + o.all} }
func (s served) rate() float64        { return s.bad / max(1, s.all) }

// isWorseThan reports whether the rate is higher by more than moveMargin, and by more than chance explains.
func (s served) isWorseThan(o served) bool {
	both := s.plus(o).rate()
	standardError := math.Sqrt(both * (1 - both) * (1/max(1, s.all) + 1/max(1, o.all)))
	return s.rate()-o.rate() > max(moveMargin, chanceErrors*standardError)
}

// interval has the requests by the colour that has served them. [sdk.Neutral] has those that reached none.
type interval map[sdk.Color]served

func sumOf(intervals []interval, colors ...sdk.Color) (sum served) {
	for _, in := range intervals {
		for color, s := range in {
			if len(colors) == 0 || slices.Contains(colors, color) {
				sum = sum.plus(s)
			}
		}
	}
	return sum
}

// move is a series of changes that the runner has made by itself, after a finding.
type move struct {
	from  sdk.PerColor[int]
	first int // the index of the interval in which it began
	// isWayBack means that the old code gets users after a suspension or an abort. That needs no runner once it is published.
	isWayBack bool
}

// moveLog is the judge's memory of the runner's moves. The lock of the judge guards it.
type moveLog struct {
	intervals  []interval
	present    *move
	events     []int // the number of intervals at each event
	hasWitness bool  // green was taken for one, and has not opened with the new code since
	deadFor    time.Duration
	unequalFor time.Duration // how long the colours have had different shares
}

func (l *moveLog) lastEvent() int {
	if len(l.events) == 0 {
		return 0
	}
	return l.events[len(l.events)-1]
}

func (l *moveLog) count(r *request, isSuccess bool) {
	if len(l.intervals) == 0 {
		return
	}
	color, s := sdk.Neutral, served{all: 1}
	if r.first != nil {
		color = r.first.host.color
	}
	if !isSuccess || r.isHarmed.Load() {
		s.bad = 1
	}
	last := l.intervals[len(l.intervals)-1]
	last[color] = last[color].plus(s)
}

// trackMoves follows a change of the release. A move lasts until the plan or an operator sets the share again.
func (j *judge) trackMoves(rec *record.Record, c record.Change) {
	isLeftDead := c.Status == record.Failed && !j.hasOtherFaults() && j.isGreenDead()
	j.mu.Lock()
	defer j.mu.Unlock()
	l := &j.moves
	isByOperator := slices.Contains(record.OperatorInputs, c.Input)
	hasWitnessOpened := l.hasWitness && c.Input == record.Done && c.Step == "open green"
	hasReturned := j.isUnaskedRollback(rec) && c.Input == record.Done && c.Step == "open "+rec.First().String()
	if l.present != nil && l.present.isWayBack {
		isGoingBack := rec.State.IsRollback() || rec.IsSuspended()
		if isGoingBack && !hasReturned && (!isByOperator || j.world.Pipeline) {
			return
		}
		l.present = nil
	}
	switch {
	case c.Input == record.Suspend, hasReturned:
		l.present = &move{from: j.world.rules.Load().Share, first: len(l.intervals) - 1, isWayBack: true}
	case c.Input == record.Witness: // judge_witness.go judges its deployment
		l.present = nil
		l.hasWitness = true
		j.markWitness()
	case hasWitnessOpened && rec.Code.Green.Runs == record.OldCode, c.Event.Kind == "move" && l.present == nil:
		l.present = &move{from: j.world.rules.Load().Share, first: len(l.intervals) - 1}
	case isByOperator, hasWitnessOpened, c.Status == record.Aborting, c.Input == "begin":
		l.present = nil
		l.hasWitness = false
	case c.Event.Kind == "resume", c.Event.Kind == "load-test", c.Input == record.Shift && c.Why.IsZero():
		l.present = nil
	case l.hasWitness && isLeftDead:
		j.breaks(revived, "the release has stopped, and the witness has left green dead: %v", c)
	}
}

// isUnaskedRollback reports whether a program rolls back after an abort by a gate, or after a job that was cut short.
func (j *judge) isUnaskedRollback(rec *record.Record) bool {
	hasFailed := slices.ContainsFunc(rec.Log, func(c record.Change) bool { return c.Input == record.Fail })
	return rec.HasOwnRollback() || j.world.Pipeline && rec.State.IsRollback() && !hasFailed && rec.WitnessChange() < 0
}

// watchMoves judges the present move after each interval.
func (j *judge) watchMoves() {
	for ok := true; ok; ok = pause.For(j.world.traffic, moveInterval) {
		isDead := j.isGreenDead()
		canAct := j.canRunnerAct()
		withLock(&j.mu, func() {
			l := &j.moves
			if l.deadFor += moveInterval; !l.hasWitness || !isDead || !canAct {
				l.deadFor = 0
			}
			if l.deadFor > deadLimit {
				j.breaks(revived, "the witness has left green dead for %v, although the new code could run", l.deadFor)
			}
			if !canAct && l.present != nil && !l.present.isWayBack {
				l.present.first = len(l.intervals)
			}
			j.checkMove()
			j.checkSilence()
			j.checkOverload()
			l.intervals = append(l.intervals, interval{})
		})
	}
}

// causesOfHarm lists the events that leave the runner, Nacos and the hosts as they are.
var causesOfHarm = slices.Concat(outsideKinds, decayKinds, []string{"bad"})

func (j *judge) hasOtherFaults() bool {
	return slices.ContainsFunc(j.world.Events, func(e Event) bool { return !slices.Contains(causesOfHarm, e.Kind) })
}

// canRunnerAct reports whether a runner lives, and no event keeps it from reading and publishing.
func (j *judge) canRunnerAct() bool {
	w := j.world
	return len(w.running(runnerCommands...)) > 0 && (!j.hasOtherFaults() || w.schedule.pendingEvents.Load() == 0)
}

// isGreenDead reports whether a green host has no process, although the new code would start there.
func (j *judge) isGreenDead() bool {
	return slices.ContainsFunc(j.world.fleet.find(""), func(h *host) bool {
		return h.color == sdk.Green && !h.process.Load().isServing() && j.world.canStart(h, newVersion)
	})
}

// checkMove compares the last intervals with the time before the move, and with the colour that has lost requests in
// it. Harm that this colour has too would have come without the move. checkMove needs the lock.
func (j *judge) checkMove() {
	const count, before = int(moveLimit/moveInterval) + 1, 3
	l := &j.moves
	share := j.world.rules.Load().Share
	if l.present == nil || len(l.intervals)-l.present.first < count || verdict.Part(share, sdk.Blue) == verdict.Part(l.present.from, sdk.Blue) {
		return
	}
	loser := sdk.Blue
	if verdict.Part(share, sdk.Blue) > verdict.Part(l.present.from, sdk.Blue) {
		loser = sdk.Green
	}
	last := l.intervals[len(l.intervals)-count:]
	earliest := max(0, l.present.first-before)
	if (share.Of(loser) == 0 || l.present.isWayBack) && l.lastEvent() >= earliest { // nothing tells the event from the move
		return
	}
	without := sumOf(l.intervals[earliest : l.present.first+1])
	if onLoser := sumOf(last, loser); onLoser.rate() > without.rate() {
		without = onLoser
	}
	with := sumOf(last)
	hasBeenWell := slices.ContainsFunc(last, func(in interval) bool { return sumOf([]interval{in}).rate() <= without.rate() })
	if !hasBeenWell && with.isWorseThan(without) {
		j.breaks(careful, "%.0f %% of the requests have failed or were slow for over %v at the share %v, and %.0f %% without that move", 100*with.rate(), moveLimit, share, 100*without.rate())
	}
}

// checkOverload checks that a half that is too small does not keep the larger share for minutes. It needs the lock.
func (j *judge) checkOverload() {
	const count = int(measurableHarmTime / moveInterval)
	l := &j.moves
	if share := j.world.rules.Load().Share; share.Blue == share.Green {
		l.unequalFor = 0
		return
	}
	l.unequalFor += moveInterval
	if l.unequalFor > measurableHarmTime && sumOf(l.intervals[len(l.intervals)-count:]).rate() > moveMargin {
		j.checkCapacity()
	}
}

// checkSilence checks that people hear of a total outage in each phase that has a baseline. It needs the lock.
func (j *judge) checkSilence() {
	const count = int(silenceLimit / moveInterval)
	w, all := j.world, j.moves.intervals
	isWatched := w.hasOnlyOutsideEvent() && w.hasHolds() && w.Unattended && len(j.counts.Deployments) > 0 && w.Events[0].At != "start"
	if !isWatched || len(all) < count || j.attempt.isHarmAnnounced || w.record.Load().State.Over() {
		return
	}
	if sumOf(all[len(all)-count:]).rate() == 1 {
		j.breaks(harmless, "all requests have failed for %v", silenceLimit)
	}
}
