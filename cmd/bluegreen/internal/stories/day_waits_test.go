package stories

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var pushesFlag = flag.Int("pushes", 0, "each row of TestWaitsOfTeams simulates whole days until it has so many pushes")

const (
	// computedDays is enough for a mean wait that chance changes by a few percent.
	computedDays = 2000
	// maxOverhead is how much longer than computed a simulated job may wait on average, in addition to a tenth.
	maxOverhead = 15 * time.Second
)

// waitRow is a kind of day. maxMean limits its computed mean wait; 0: any.
type waitRow struct {
	releases int
	isShared bool
	maxMean  time.Duration
}

var waitRows = map[string]waitRow{
	"own/16": {16, false, time.Minute}, "own/32": {32, false, time.Minute}, "own/64": {64, false, 0},
	"shared/16": {16, true, 0}, "shared/32": {32, true, 0}, "shared/64": {64, true, 0},
}

// TestWaitsOfTeams measures the table in docs/performance.md. Waits differ much from day to day, and a simulated day is
// expensive. So the test also computes the waits of many days from the simulated times of the releases.
func TestWaitsOfTeams(t *testing.T) {
	if *pushesFlag == 0 {
		t.Skip("a measurement, which needs many runs: set -pushes")
	}
	for _, name := range slices.Sorted(maps.Keys(waitRows)) {
		t.Run(name, waitRows[name].measure)
	}
}

func (row waitRow) measure(t *testing.T) {
	var simulated, recomputed, times []time.Duration
	for seed := *seedFlag; len(simulated) < *pushesFlag; seed++ {
		d := world.DrawWorkload(seed, row.releases, row.isShared)
		r := spendDay(t, d, seed, replayCommandForSeed(t, seed))
		for _, job := range r.Jobs {
			if simulated = append(simulated, job.Wait); job.Took > 0 {
				times = append(times, job.Took)
			}
		}
		recomputed = append(recomputed, computeWaits(d, func(i int) time.Duration { return r.Jobs[i].Took })...)
		t.Logf("seed %d: %s", seed, formatExitCodes(r))
	}
	var computed []time.Duration
	random := rand.New(rand.NewPCG(1, 1))
	for seed := range uint64(computedDays) {
		d := world.DrawWorkload(seed, row.releases, row.isShared)
		computed = append(computed, computeWaits(d, func(int) time.Duration { return times[random.IntN(len(times))] })...)
	}
	t.Logf("a release took %v on average, and %v in the median", meanTime(times), median(times).Round(time.Second))
	t.Logf("simulated: %s", describeWaits(simulated))
	t.Logf("computed for the same days: %s", describeWaits(recomputed))
	t.Logf("computed for %d days: %s", computedDays, describeWaits(computed))
	if got, want := meanTime(simulated), meanTime(recomputed); (got - want).Abs() > want/10+maxOverhead {
		t.Errorf("got a simulated mean wait of %v, want about %v as computed", got, want)
	}
	if got := meanTime(computed); row.maxMean > 0 && got > row.maxMean {
		t.Errorf("got a mean wait of %v, want at most %v", got, row.maxMean)
	}
}

// computeWaits returns the wait of each push, if its job begins as soon as all earlier jobs in its way have ended. Each
// team of the day must have one service.
func computeWaits(d world.Day, releaseTime func(push int) time.Duration) (waits []time.Duration) {
	var ends []time.Duration
	for i, p := range d.Pushes {
		begin := p.At
		for k, earlier := range d.Pushes[:i] {
			if d.IsShared || len(p.Services) > 1 || len(earlier.Services) > 1 || p.Services[0] == earlier.Services[0] {
				begin = max(begin, ends[k])
			}
		}
		waits, ends = append(waits, begin-p.At), append(ends, begin+releaseTime(i))
	}
	return waits
}

func describeWaits(waits []time.Duration) string {
	const startTime = 10 * time.Second // a job that begins sooner has not waited
	sorted := slices.Sorted(slices.Values(waits))
	prompt, _ := slices.BinarySearch(sorted, startTime)
	return fmt.Sprintf("%d jobs, of which %d %% wait; mean %v, 95th percentile %v",
		len(sorted), 100*(len(sorted)-prompt)/len(sorted), meanTime(sorted), sorted[len(sorted)*95/100].Round(time.Second))
}

func meanTime(all []time.Duration) time.Duration {
	var sum time.Duration
	for _, d := range all {
		sum += d
	}
	return (sum / time.Duration(max(1, len(all)))).Round(time.Second)
}
