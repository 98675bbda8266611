package job

import (
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// sampleRepetitions is how often a control test repeats the sample. Goroutines run in a different order each
// time, so a schedule does not always reveal a fault.
const sampleRepetitions = 5

// repeatedSeeds returns the seeds of the sample, starting with first, repeated sampleRepetitions times.
func repeatedSeeds(first int) []int {
	seeds := append([]int{first}, slices.DeleteFunc(slices.Clone(defaultSeeds), func(seed int) bool { return seed == first })...)
	return slices.Repeat(seeds, sampleRepetitions)
}

// TestChaosDetectsRemovedSafeguards removes one safeguard of the protocol at a time. The schedules that TestChaos
// always runs must detect the resulting fault.
func TestChaosDetectsRemovedSafeguards(t *testing.T) {
	tier.Slow(t)
	fence := func(after time.Duration) func(*chaosRun) {
		return func(s *chaosRun) {
			s.opts = append(s.opts, option(func(cfg config) config {
				cfg.leaseTimeout = after
				return cfg
			}))
		}
	}
	for _, tt := range []struct {
		name   string
		seed   int // the schedule that most probably detects the fault
		change func(*chaosRun)
	}{
		{"nothing is compared at a publish", 13, func(s *chaosRun) { s.sharedCoordinator.skipsCompareAndSet = true }},
		{"the fence comes after the takeover", 24, fence(2 * claimExpiry)},
		{"there is no fence", 24, fence(24 * time.Hour)},
		{"fires are not compared", 13, func(s *chaosRun) { s.sharedCoordinator.dropsTriggerTime = true }},
		{"members do not say in which lane they are", 13, func(s *chaosRun) { s.sharedCoordinator.dropsLane = true }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, seed := range repeatedSeeds(tt.seed) {
				if v, _ := runChaos(t, seed, tt.change); v.DuplicateRuns+v.BaselineRunsInLane > 0 {
					t.Logf("schedule %d: %s", seed, v.Problems[0])
					return
				}
			}
			t.Error("no item ran twice, or in the wrong lane")
		})
	}
}

// TestTokenRejectsWritesOfReplacedRun runs functions that ignore the end of their context, so that they overlap with the
// process that has taken over the shard. Only the token distinguishes the two runs: a database that
// rejects tokens smaller than the greatest it has seen rejects all writes of the old run.
func TestTokenRejectsWritesOfReplacedRun(t *testing.T) {
	for _, seed := range repeatedSeeds(24) {
		v, s := runChaos(t, seed, func(s *chaosRun) { s.stopDelay.Store(int64(time.Hour)) })
		if v.StaleTokens > 0 {
			t.Errorf("schedule %d: %s", seed, s.describeFailure(v))
		}
		stale, refused := simulateWrites(s.log.Entries())
		if stale != refused {
			t.Errorf("schedule %d: %d writes of runs that were over for the others, %d refused", seed, stale, refused)
		}
		if v.DuplicateRuns > 0 && stale > 0 {
			t.Logf("schedule %d: %s; %d late writes refused", seed, v.Problems[0], refused)
			return
		}
	}
	t.Error("no item ran twice")
}

// simulateWrites simulates a database to which each run writes when it starts and when it ends. stale
// counts writes that happened after another run had started, refused counts those that the database
// rejected.
func simulateWrites(entries []joblog.Entry) (stale, refused int) {
	newest, greatest := map[int]int64{}, map[int]int64{}
	for _, e := range entries {
		if !e.IsEnd {
			newest[e.Shard] = e.Token
		} else if newest[e.Shard] != e.Token {
			stale++
			if e.Token < greatest[e.Shard] {
				refused++
			}
		}
		greatest[e.Shard] = max(greatest[e.Shard], e.Token)
	}
	return stale, refused
}
