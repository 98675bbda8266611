package stories

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

const shopServices = 32

// newShop returns a train with the ramp of the README. All code fails 0.1 % of its calls, and a twentieth of the calls
// take five times as long. The new code of the service bad, which may be "", fails 20 %.
func newShop(t *testing.T, services int, story, bad string) world.Story {
	s := parse(t, fmt.Sprintf("train=%d processes=1 ramp=production unattended=true %s", services, story)).WithShop(services)
	s.Code = func(c world.Call) (e world.Effect) {
		switch {
		case c.Service == bad && c.IsNew && c.Random < 0.2:
			e.Status, e.IsHarmful = http.StatusInternalServerError, true
		case c.Random < 0.001:
			e.Status = http.StatusInternalServerError
		case c.Random > 0.95:
			e.Delay = 4 * c.Usual
		}
		return e
	}
	return s
}

// runTrains runs a train for each seed of the flags.
func runTrains(t *testing.T, row string, s world.Story) (all []world.Result) {
	if *trainsFlag == 0 {
		t.Skip("medians need many runs: set -trains, or run make soak")
	}
	for i := range *trainsFlag {
		all = append(all, runTrain(t, row, s, *seedFlag+i))
	}
	return all
}

// medianBetween returns the median time between two moments, which each train must have reached.
func medianBetween(t *testing.T, trains []world.Result, from, to string) time.Duration {
	var times []time.Duration
	for _, r := range trains {
		end, isReached := r.Moments[to]
		if !isReached {
			t.Errorf("got %+v, want the moment %s", r.Record.State, to)
			end = math.MaxInt64
		}
		times = append(times, (end - r.Moments[from]).Round(time.Second))
	}
	t.Logf("from %s to %s: median %v of %v", from, to, median(times), times)
	return median(times)
}

// TestTrainPace measures the figures of a train in docs/performance.md, and fails if they have become worse. Each
// limit is the median on that page, with room for the chance in ten runs.
func TestTrainPace(t *testing.T) {
	t.Run("good-32", func(t *testing.T) { measureGoodShop(t, shopServices, 13*time.Minute) })
	t.Run("good-100", func(t *testing.T) { measureGoodShop(t, 100, 14*time.Minute+30*time.Second) })
	t.Run("hotfix", func(t *testing.T) { measureHotfix(t, 270*time.Second) })
	t.Run("bad-catalog", func(t *testing.T) { measureReturn(t, measureBadService(t, "catalog", 20, 0)) }) // 19 calls a second
	t.Run("bad-voucher", func(t *testing.T) { measureBadService(t, "voucher", 24, 0) })                   // 0.7
	t.Run("bad-wallet", func(t *testing.T) { measureBadService(t, "wallet", 12, 0.05) })                  // 0.1, see docs/performance.md
}

func measureGoodShop(t *testing.T, services int, limit time.Duration) {
	s := newShop(t, services, "", "")
	s.Shop.Preview = 2 * time.Minute
	trains := runTrains(t, fmt.Sprint("good-", services), s)
	took := medianBetween(t, trains, "start", "completed")
	if took > limit {
		t.Errorf("got %v, want at most %v", took, limit)
	}
	for i, when := range []string{"soon after the start", "with measured traffic"} {
		var shortest, longest []time.Duration
		for _, r := range trains {
			from, to := forecastIn(t, r, i)
			shortest, longest = append(shortest, from), append(longest, to)
		}
		t.Logf("forecast %s: medians %v to %v", when, median(shortest), median(longest))
		if took < median(shortest) || took > median(longest) {
			t.Errorf("want %v within the forecast %s", took, when)
		}
	}
	if services == shopServices {
		compareWithRollingRelease(t, took, medianBetween(t, trains, "share-blue", "drain-green"), medianBetween(t, trains, "share-blue", "out-green"))
	}
}

// forecastIn returns the range that one of the commands plan has printed in a story.
func forecastIn(t *testing.T, r world.Result, index int) (from, to time.Duration) {
	found := regexp.MustCompile(`duration: likely (\w+) to (\w+)`).FindAllStringSubmatch(r.Journal, -1)
	if len(found) <= index {
		t.Fatalf("got %d forecasts, want more than %d", len(found), index)
	}
	from, fromErr := time.ParseDuration(found[index][1])
	to, toErr := time.ParseDuration(found[index][2])
	if err := errors.Join(fromErr, toErr); err != nil {
		t.Fatal(err)
	}
	return from, to
}

// compareWithRollingRelease watches each layer for as long as the plan compares the new code with the old, for the
// time of the ramp alone, and not at all.
func compareWithRollingRelease(t *testing.T, byPlan, rampTime, comparedTime time.Duration) {
	roll := func(watch time.Duration) time.Duration {
		s := newShop(t, shopServices, "", "")
		s.Shop.IsRolling, s.Shop.Watch, s.Rate = true, watch, 1 // its time does not depend on the traffic
		r := world.Run(t, runCommand, s, 1)                     // it mixes versions, so the judge objects
		return r.Moments["completed"].Round(time.Second)
	}
	watched := roll(comparedTime)
	t.Logf("by plan %v, rolling %v, with the time of the ramp %v, unwatched %v", byPlan, watched, roll(rampTime), roll(0))
	if byPlan >= watched {
		t.Error("want the plan to be quicker than the watched rolling release")
	}
}

func measureHotfix(t *testing.T, limit time.Duration) {
	s := newShop(t, shopServices, "unattended=false hotfix:price@waiting+1s", "")
	s.Plan, s.Until = "ramp: {startRate: 1, steps: doubling, hold: auto}\nverify: {manual: true}\n", "accept-fix"
	trains := runTrains(t, "hotfix", s)
	for _, r := range trains {
		if r.Record.State.IsAsking {
			t.Errorf("got the question %q, want the acceptance", r.Record.State.Why)
		}
	}
	if got := medianBetween(t, trains, "replace", s.Until); got > limit {
		t.Errorf("got %v, want at most %v", got, limit)
	}
}

// measureBadService limits the median of the failed requests, and the part of the releases that pass.
func measureBadService(t *testing.T, service string, maxHarmed int, missRate float64) []world.Result {
	s := newShop(t, shopServices, "", service)
	s.Until = "deploy-green"
	var all figures
	missed := 0
	trains := runTrains(t, "bad-"+service, s)
	for _, r := range trains {
		all.add(r, timeUntilEnd(r))
		got := endOf(r)
		if isStopped := got.Status == record.Aborted || got.IsAsking; !isStopped || !strings.Contains(got.Why, service) {
			t.Logf("no stop that names %s while the old code runs: %+v", service, got)
			missed++
		}
	}
	t.Logf("completed | aborted | asked | bad requests | time: %v", &all)
	if limit := world.CountLimit(all.runs(), missRate); missed > limit || median(all.harms) > maxHarmed {
		t.Errorf("got %d releases without a stop and a median of %d bad requests, want at most %d and %d", missed, median(all.harms), limit, maxHarmed)
	}
	return trains
}

// measureReturn limits the times from the decision of the gate until the drained colour has requests again, until it has its
// half, and until the rollback ends. They include the start of the slowest process, which takes 40 s.
func measureReturn(t *testing.T, trains []world.Result) {
	for _, aim := range []struct {
		moment string
		limit  time.Duration
	}{{"trial", 65 * time.Second}, {"returned", 85 * time.Second}, {"given-up", 2 * time.Minute}} {
		if got := medianBetween(t, trains, "aborting", aim.moment); got > aim.limit {
			t.Errorf("got %v until the moment %s, want at most %v", got, aim.moment, aim.limit)
		}
	}
}
