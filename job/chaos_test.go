package job

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// seedEnv selects one schedule by its seed, to repeat a failure. Goroutines run in a different
// order each time, so it may take several attempts. A failure prints all events.
const seedEnv = "BLUEGREEN_JOB_SEED"

// defaultSeeds contains the seeds of the schedules that every test run includes. 13 and 24 have long runs
// and long outages: without its safeguards the protocol fails there, see TestChaosDetectsRemovedSafeguards.
var defaultSeeds = []int{13, 24, 1, 2}

// seedsToTest returns the seeds to test: the sample, and thousands more in the long form.
func seedsToTest(t *testing.T) []int {
	if text := os.Getenv(seedEnv); text != "" {
		seed, err := strconv.Atoi(text)
		if err != nil {
			t.Fatalf("%s: %v", seedEnv, err)
		}
		return []int{seed}
	}
	seeds := slices.Clone(defaultSeeds)
	for seed := 100; soak.On() && seed < 4100; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}

// TestChaos runs jobs in fake time, while random schedules disturb processes, network and server.
func TestChaos(t *testing.T) {
	var sum joblog.Verdict
	fires, inLanes, seeds := 0, 0, seedsToTest(t)
	for _, seed := range seeds {
		v, s := runChaos(t, seed, nil)
		sum.Starts += v.Starts
		sum.RequiredRuns += v.RequiredRuns
		sum.DuplicateRuns += v.DuplicateRuns
		sum.MissedRuns += v.MissedRuns
		sum.DrainedStarts += v.DrainedStarts
		sum.StaleTokens += v.StaleTokens
		sum.BaselineRunsInLane += v.BaselineRunsInLane
		inLanes += s.shardCount * len(s.laneRequests)
		fires += s.shardCount * len(s.triggerTimes)
		if len(v.Problems) > 0 {
			t.Errorf("%s=%d: %s", seedEnv, seed, s.describeFailure(v))
		}
	}
	t.Logf("%d schedules, %d starts: %d doubles, %d on a drained colour, %d in the wrong lane, %d tokens that did not grow; "+
		"%d of %d fires and %d in lanes had to be begun, %d were missed",
		len(seeds), sum.Starts, sum.DuplicateRuns, sum.DrainedStarts, sum.BaselineRunsInLane, sum.StaleTokens, sum.RequiredRuns, fires, inLanes, sum.MissedRuns)
}

// chaosRun is a service during one schedule.
type chaosRun struct {
	*testService
	chaosRecord

	rng          *rand.Rand
	shardCount   int
	opts         []Option
	maxEventGap  time.Duration // maximum time between two events
	stage        map[sdk.Color]sdk.Stage
	processCount int // number of processes started so far

	scheduledEvents   []event // scheduled events
	stoppingProcesses int     // processes that are stopping
	onStopped         chan func()
	eventLog          []string
}

type event struct {
	at     time.Time
	action func()
}

// runChaos runs a schedule and evaluates it. It first calls change, if it is not nil.
func runChaos(t *testing.T, seed int, change func(*chaosRun)) (v joblog.Verdict, s *chaosRun) {
	synctest.Test(t, func(t *testing.T) {
		s = &chaosRun{
			testService: newTestService(t), rng: rand.New(rand.NewPCG(uint64(seed), 0)), onStopped: make(chan func()),
			stage: map[sdk.Color]sdk.Stage{sdk.Blue: sdk.Full, sdk.Green: sdk.Full},
		}
		s.options = []sdk.Option{sdk.WithLogger(slog.New(slog.DiscardHandler))}
		s.shardCount, s.maxEventGap = 1+s.rng.IntN(12), pickOne(s, 25*time.Second, 100*time.Second)
		s.stopDelay.Store(int64(s.randomDuration(20 * time.Second)))
		s.chaosRecord = chaosRecord{
			triggerInterval: pickOne(s, time.Minute, time.Minute, 3*time.Minute), hasReliableNetwork: pickOne(s, true, false, false), hasFailover: pickOne(s, true, false, false, false),
			fullStagePeriods: map[sdk.Color]*periods{sdk.Blue: {}, sdk.Green: {}}, observedProcesses: map[string]*observedProcess{}, deathTimes: s.rules.KillTimes,
		}
		if s.hasFailover {
			s.opts = append(s.opts, WithFailover())
		}
		if change != nil {
			change(s)
		}
		s.triggerEvents()
		agreed, claims := s.documents()
		v = s.verify(s.log.Entries(), agreed, claims, s.rules)
	})
	return v, s
}

// pickOne returns a random element of of.
func pickOne[T any](s *chaosRun, of ...T) T { return of[s.rng.IntN(len(of))] }

func (s *chaosRun) randomDuration(d time.Duration) time.Duration {
	return 1 + time.Duration(s.rng.Int64N(int64(d)))
}

// triggerEvents triggers random events for 10 minutes. Then it gives the service time to recover.
func (s *chaosRun) triggerEvents() {
	s.fullStagePeriods[sdk.Blue].set(true)
	s.fullStagePeriods[sdk.Green].set(true)
	s.changeRunDuration()
	s.startProcess(sdk.Blue)
	s.startProcess(sdk.Green)
	for range s.rng.IntN(5) {
		s.startProcess(pickOne(s, sdk.Blue, sdk.Green, sdk.Neutral, sdk.Neutral))
	}
	s.advanceTime(30 * time.Second)
	from := time.Now()
	for end := from.Add(10 * time.Minute); time.Now().Before(end); s.advanceTime(s.randomDuration(s.maxEventGap)) {
		pickOne(s, s.changeStage, s.changeStage, s.changeStage, s.restartProcess, s.killRandomProcess, s.disconnectOne, s.disconnectOne, s.disconnectOne, s.disconnectAll, s.removeFromMembersBriefly, s.changeRunDuration, s.changeRunDuration, s.pauseJob, s.requestRun, s.triggerJobInLane, s.triggerJobInLane, s.corruptClaim, s.deleteAgreement)()
	}
	s.logEvent("it calms down")
	s.advanceTime(3 * time.Minute)
	s.setRunDuration(time.Second)
	s.setStages(sdk.Full, sdk.Full)
	s.advanceTime(5 * time.Minute)
	every := Every(s.triggerInterval)
	for at := every.Next(from); at.Before(time.Now()); at = every.Next(at) {
		s.triggerTimes = append(s.triggerTimes, at)
	}
	slices.SortFunc(s.triggerTimes, time.Time.Compare)
	for _, name := range s.processNames() {
		s.stopProcess(s.processes[name])
	}
	for s.stoppingProcesses > 0 {
		s.advanceTime(time.Second)
	}
	s.sharedCoordinator.inFlight.Wait()
}

// processNames returns the names of the running processes, sorted.
func (s *chaosRun) processNames() []string { return slices.Sorted(maps.Keys(s.processes)) }

// scheduleEvent schedules an event.
func (s *chaosRun) scheduleEvent(d time.Duration, do func()) {
	s.scheduledEvents = append(s.scheduledEvents, event{time.Now().Add(d), do})
	slices.SortStableFunc(s.scheduledEvents, func(a, b event) int { return a.at.Compare(b.at) })
}

// advanceTime lets time pass and runs the events that are due in it.
func (s *chaosRun) advanceTime(d time.Duration) {
	for end := time.Now().Add(d); ; {
		next := event{end, nil}
		if len(s.scheduledEvents) > 0 && !s.scheduledEvents[0].at.After(end) {
			next = s.scheduledEvents[0]
		}
		select {
		case note := <-s.onStopped:
			note()
			continue
		case <-time.After(time.Until(next.at)):
		}
		if next.action == nil {
			return
		}
		s.scheduledEvents = s.scheduledEvents[1:]
		next.action()
	}
}

// logEvent records an event.
func (s *chaosRun) logEvent(format string, args ...any) {
	s.reassignments = append(s.reassignments, time.Now())
	s.eventLog = append(s.eventLog, formatTime(time.Now())+fmt.Sprintf(format, args...))
}

func formatTime(t time.Time) string { return t.UTC().Format("15:04:05.000 ") }

// documents returns all versions of the agreement and of the claims.
func (s *chaosRun) documents() (agreed []documentVersion, claims [][]documentVersion) {
	for i := range s.shardCount {
		claims = append(claims, s.sharedCoordinator.versions[ItemDataID("order", "settle", i)])
	}
	return s.sharedCoordinator.versions[DataID("order", "settle")], claims
}
