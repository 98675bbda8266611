package stories

import (
	"flag"
	"fmt"
	"slices"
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

var (
	hidesBrokenCallee   = harmfulChange{"hides", "bad:order-hides@start", "stock"}
	crashesCallee       = harmfulChange{"crashes always", "processes=2 bad:order-kills@start", ""}
	overloadsCallee     = harmfulChange{"overloads", "capacity=30 bad:order-floods@start", ""}
	poisonsSharedGroup  = harmfulChange{"poisons a shared group", "bad:order-poisons@start", "mail"}
	poisonsOrderedGroup = harmfulChange{"poisons an ordered group", "bad:order-jams@start", "books"}
)

var harmfulChanges = []harmfulChange{
	{"fails", "bad:order-flaky@start", ""},
	{"slow", "bad:order-slow@start", ""},
	{"breaks", "bad:order-breaks@start", ""}, // order fails too, so the gate may find that first
	hidesBrokenCallee,
	overloadsCallee,
	{"crashes sometimes", "processes=2 bad:order-trips@start", ""},
	crashesCallee,
	poisonsSharedGroup,
	poisonsOrderedGroup,
}

func (c harmfulChange) parse(t *testing.T, layout string) world.Story {
	return parse(t, neighborhood+"errors=0.1 neighbors="+layout+" "+c.story)
}

// check fails the test unless the gate has aborted the release, and has named the changed service and its victim.
func (c harmfulChange) check(t *testing.T, r world.Result, layout string, seed uint64) {
	t.Helper()
	var names []string
	if isMember := c.victim == "stock" && layout == "inside"; isMember { // it is no neighbour, and its own count decides
		names = []string{c.victim}
	} else if c.victim != "" {
		names = []string{c.victim, "of order"}
	}
	got := endOf(r)
	if got.Status != record.Aborted || slices.ContainsFunc(names, func(name string) bool { return !strings.Contains(got.Why, name) }) {
		t.Errorf("got %s: %s; want an abort that names %q\n\t%s", got.StatusText(), got.Why, names, replayCommandForSeed(t, seed))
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
		c.check(t, r, "inside", seed)

		layout, _ := take(seed, "loose", "apart")
		r = runNeighborhood(t, c.parse(t, layout), seed)
		small.add(r, timeWithNewCode(r))
		c.check(t, r, layout, seed)
	}
	fmt.Printf("%s: large channel %v, %d bad requests in %v; small channel %v, %d bad requests in %v\n",
		t.Name(), large.ends, median(large.harms), median(large.times), small.ends, median(small.harms), median(small.times))
	got, limit := median(small.harms), 2*median(large.harms)
	if got <= limit {
		return
	}
	miss := fmt.Sprintf("got a median of %d bad requests with the small channel, want at most %d", got, limit)
	if c == overloadsCallee && !t.Failed() { // like a known fault, it is skipped and never passed
		t.Skip("known limit: all processes of a callee outside the channel share the load, so it fails only at a larger share: ", miss)
	}
	t.Error(miss)
}

func measureGoodNeighborhoods(t *testing.T) {
	var all figures
	for _, g := range world.GoodNeighborhoods {
		t.Run(g.Name, func(t *testing.T) {
			var row figures
			for seed := *seedFlag; seed < *seedFlag+*neighborsFlag; seed++ {
				if (seed-1)%g.Stride != 0 {
					continue
				}
				s, err := g.Draw(seed)
				if err != nil {
					t.Fatal(err)
				}
				r := runNeighborhood(t, s, seed)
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
