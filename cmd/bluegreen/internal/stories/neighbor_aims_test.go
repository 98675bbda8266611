package stories

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var neighborsFlag = flag.Uint64("neighbors", soak.Pick[uint64](0, 5), "releases for each row of TestNeighborAims, from -seed on")

// neighborhood has the shortest plan, and the fewest processes.
const neighborhood = "processes=1 ramp=default unattended=true "

// harmfulChange is new code of order. Its victim is the neighbour that an abort must name too; "": none.
type harmfulChange struct{ name, story, victim string }

var harmfulChanges = []harmfulChange{
	{"fails", "bad:order-flaky@start", ""},
	{"slow", "bad:order-slow@start", ""},
	{"breaks", "bad:order-breaks@start", ""}, // order fails too, so the gate may find that first
	{"hides", "bad:order-hides@start", "stock"},
	{"overloads", "capacity=30 bad:order-floods@start", ""},
	{"crashes sometimes", "processes=2 bad:order-trips@start", ""},
	{"crashes always", "processes=2 bad:order-kills@start", ""},
	{"poisons a shared group", "bad:order-poisons@start", "mail"},
	{"poisons an ordered group", "bad:order-jams@start", "books"},
}

func (c harmfulChange) parse(t *testing.T, layout string) world.Story {
	return parse(t, neighborhood+"errors=0.1 neighbors="+layout+" "+c.story)
}

// check fails the test unless the gate has aborted the release, and has named the changed service and its victim.
func (c harmfulChange) check(t *testing.T, r world.Result, seed uint64) {
	t.Helper()
	got := endOf(r)
	if got.Status != record.Aborted || c.victim != "" && !(strings.Contains(got.Why, "order") && strings.Contains(got.Why, c.victim)) {
		t.Errorf("got %s: %s; want an abort that names order and %q\n\t%s", got.StatusText(), got.Why, c.victim, replayCommandForSeed(t, seed))
	}
}

// timeWithNewCode returns the time from the first call of the new code until the release aborts, stops or ends.
func timeWithNewCode(r world.Result) time.Duration {
	end, isAborted := r.Moments[string(record.Aborting)]
	if !isAborted {
		end = timeUntilEnd(r)
	}
	return (end - r.Moments["serve-v2"]).Round(time.Second)
}

// goodNeighborhood is a good release of order. draw returns its settings and events.
type goodNeighborhood struct {
	name    string
	layouts []string
	draw    func(r *rand.Rand) string
	// stride is the distance between the seeds of the row. It is above 1 if a release takes long to simulate.
	stride uint64
}

var (
	allLayouts   = []string{"inside", "loose", "apart"}
	aloneLayouts = []string{"loose", "apart"}
	teamLayouts  = []string{"apart"}
)

func always(story string) func(*rand.Rand) string { return func(*rand.Rand) string { return story } }

// inRamp returns a moment in the first minutes of the new code.
func inRamp(r *rand.Rand) string { return fmt.Sprint("share-blue+", between(r, 0, 150)) }

// otherRelease begins so that the other team's new code has a share during the ramp of order.
func otherRelease(r *rand.Rand, service string) string {
	return fmt.Sprintf("team-release:%s@start+%v", service, between(r, 2, 40))
}

var goodNeighborhoods = []goodNeighborhood{
	{"flaky neighbours", allLayouts, func(r *rand.Rand) string { return "errors=" + pick(r, "2", "5", "10", "20") }, 1},
	{"a neighbour restarts", aloneLayouts, func(r *rand.Rand) string {
		return fmt.Sprintf("%[1]s:%[2]s-blue/%[3]v@%[4]s %[1]s:%[2]s-green/%[3]v@%[5]s",
			pick(r, "kill", "stop"), pick(r, "stock", "stock", "mail", "books", "front"), between(r, 1, 20), inRamp(r), inRamp(r))
	}, 1},
	{"its good release", teamLayouts, func(r *rand.Rand) string { return otherRelease(r, pick(r, "stock", "stock", "mail", "front")) }, 1},
	{"its bad release", teamLayouts, func(r *rand.Rand) string {
		service := pick(r, "stock", "stock", "stock", "mail", "front")
		return fmt.Sprintf("%s team-bug:%s@%s", otherRelease(r, service), service, pick(r, "start", inRamp(r), inRamp(r)))
	}, 1},
	{"a backlog", allLayouts, func(r *rand.Rand) string {
		return fmt.Sprintf("errors=2 burst/%v@%s", between(r, 60, 180), pick(r, "start", "deploy-blue", inRamp(r)))
	}, 1},
	{"thirty flaky neighbours", []string{"loose"}, always("callees=30 errors=10"), 5},
	{"a new optional call", allLayouts, always("change=optional"), 1},
	{"an optional call that others make", allLayouts, always("change=joins"), 1},
	{"a retry", allLayouts, always("change=retry errors=15"), 1},
	{"a retry that does not help", allLayouts, always("change=retry hard=30"), 1},
	{"a cache", allLayouts, always("change=cache errors=5"), 1},
	{"a cache for easy requests", allLayouts, always("change=cache hard=10"), 1},
	{"a gray rule", allLayouts, func(r *rand.Rand) string {
		return "hard=10 rule=" + pick(r, "blue:hard hard-for=mail", "green:hard hard-for=mail", "blue:30")
	}, 1},
	{"a database comes and goes", allLayouts, func(r *rand.Rand) (story string) {
		percent, at := pick(r, 30, 60, 100), between(r, 0, 60)
		for range 4 {
			lasts := between(r, 10, 40)
			story += fmt.Sprintf(" database:%d/%v@share-blue+%v", percent, lasts, at)
			at += lasts + between(r, 10, 60)
		}
		return story
	}, 1},
}

func (g goodNeighborhood) parse(t *testing.T, seed uint64) world.Story {
	layout, _ := take(seed, g.layouts...)
	return parse(t, neighborhood+"rate=6 errors=0.1 neighbors="+layout+" "+g.draw(rand.New(rand.NewPCG(seed, 7))))
}

// runNeighborhood runs one release of a row, and prints its result in one line.
func runNeighborhood(t *testing.T, s world.Story, seed uint64) world.Result {
	r := tellInSeries(t, world.Run, s, seed)
	fmt.Printf("%s, seed %d: %s after %v with the new code, %d bad requests, %d failed [%v] %.400s\n",
		t.Name(), seed, endOf(r).StatusText(), timeWithNewCode(r), r.Harmed, r.Failed, s, endOf(r).Why)
	return r
}

// TestNeighborAims measures the tables on neighbours in docs/performance.md.
func TestNeighborAims(t *testing.T) {
	if *neighborsFlag == 0 {
		t.Skip("rates need many runs: set -neighbors, or run make soak")
	}
	t.Run("bad", func(t *testing.T) {
		for _, c := range harmfulChanges {
			t.Run(c.name, c.measure)
		}
	})
	t.Run("good", measureGoodNeighborhoods)
}

// measure compares a channel of order alone with one that has all services.
func (c harmfulChange) measure(t *testing.T) {
	var large, small figures
	for seed := *seedFlag; seed < *seedFlag+*neighborsFlag; seed++ {
		r := runNeighborhood(t, c.parse(t, "inside"), seed)
		large.add(r, timeWithNewCode(r))
		c.check(t, r, seed)

		layout, _ := take(seed, aloneLayouts...)
		r = runNeighborhood(t, c.parse(t, layout), seed)
		small.add(r, timeWithNewCode(r))
		c.check(t, r, seed)
	}
	fmt.Printf("%s: large channel %v, %d bad requests in %v; small channel %v, %d bad requests in %v\n",
		t.Name(), large.ends, median(large.harms), median(large.times), small.ends, median(small.harms), median(small.times))
	if got, limit := median(small.harms), 2*median(large.harms); got > limit {
		t.Errorf("got a median of %d bad requests with the small channel, want at most %d", got, limit)
	}
}

func measureGoodNeighborhoods(t *testing.T) {
	var all figures
	for _, g := range goodNeighborhoods {
		t.Run(g.name, func(t *testing.T) {
			var row figures
			for seed := *seedFlag; seed < *seedFlag+*neighborsFlag; seed++ {
				if (seed-1)%g.stride != 0 {
					continue
				}
				r := runNeighborhood(t, g.parse(t, seed), seed)
				row.add(r, timeUntilEnd(r))
				all.add(r, timeUntilEnd(r))
			}
			fmt.Printf("%s: %v\n", t.Name(), row.ends)
		})
	}
	fmt.Printf("%s: %v\n", t.Name(), all.ends)
	if all.isTooStrict() {
		t.Errorf("got the ends %v, want that at most 1 %% are aborted, and at most 2 %% need a person", all.ends)
	}
}
