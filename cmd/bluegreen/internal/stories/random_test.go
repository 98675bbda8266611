package stories

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var (
	countFlag  = flag.Uint64("n", soak.Pick[uint64](0, 1000), "number of stories")
	storyFlag  = flag.String("story", "", "run this story with each seed, instead of random ones")
	shrinkFlag = flag.Bool("shrink", true, "shrink the first story that breaks each promise")
)

// TestRandomStories is the program behind make world.
func TestRandomStories(t *testing.T) { tellRandomStories(t, world.Draw, *countFlag) }

// TestRandomTrains has fewer stories, because each has many services and several releases.
func TestRandomTrains(t *testing.T) { tellRandomStories(t, world.DrawTrain, *countFlag/5) }

// TestRandomNights also runs a few stories without the flag -n.
func TestRandomNights(t *testing.T) { tellRandomStories(t, world.DrawNight, cmp.Or(*countFlag/5, 4)) }

func tellRandomStories(t *testing.T, draw func(seed uint64) world.Story, count uint64) {
	if count == 0 {
		t.Skip("run make world")
	}
	var counts world.Counts
	var durations []time.Duration
	broken := map[string]int{}
	for seed := *seedFlag; seed < *seedFlag+count; seed++ {
		s, began := draw(seed), time.Now()
		if *storyFlag != "" {
			s = parse(t, *storyFlag)
		}
		fmt.Printf("seed %d: %v\n", seed, s)
		noteRunningStory(t, worldCommand(s, seed))
		r := world.RunAndJudgeWitness(t, runCommand, s, seed)
		durations = append(durations, time.Since(began))
		fmt.Printf("  %s, stopped by %v; %d requests, %d failed, %d harmed\n", r.Record.State.StatusText(), r.StoppedBy, r.Requests, r.Failed, r.Harmed)
		counts.Add(r)
		if len(r.Broken)+len(r.Notes)+len(r.Misjudged) > 0 || *storyFlag != "" {
			saveFile(t, fmt.Sprint(seed, ".log"), r.Journal)
		}
		for kind, example := range r.Notes {
			fmt.Printf("  %s %.300q\n", kind, example)
		}
		for kind, example := range r.Misjudged {
			fmt.Printf("  misjudged: %s %.300q\n", kind, example)
		}
		for promise, example := range r.Broken {
			fmt.Printf("  BROKEN in seed %d: %s %.300q\n", seed, promise, example)
			fmt.Printf("  replay it: %s\n", worldCommand(s, seed))
			if broken[promise]++; broken[promise] == 1 && *shrinkFlag {
				fmt.Printf("  with fewer events: %s\n", worldCommand(shrink(t, s, seed, promise)))
			}
		}
	}
	slices.Sort(durations)
	fmt.Printf("%d stories; the median took %v\n", len(durations), durations[len(durations)/2].Round(time.Millisecond))
	for _, promise := range slices.Sorted(maps.Keys(broken)) {
		t.Errorf("BROKEN in %d stories: %s", broken[promise], promise)
	}
	if *storyFlag != "" {
		return // the limits apply to the mix of stories that Draw returns
	}
	fmt.Print(&counts)
	for _, known := range knownFaults {
		fmt.Printf("known fault (%s): %s\n", known.name, known.fault)
	}
	if err := counts.Check(); err != nil {
		t.Errorf("%v\n\tmake world SEED=%d N=%d", err, *seedFlag, *countFlag)
	}
}

func worldCommand(s world.Story, seed uint64) string {
	return fmt.Sprintf("make world SEED=%d N=1 STORY='%s'", seed, cmp.Or(s.String(), "unattended=false")) // '' would draw a story
}

// shrinkAttempts is the number of seeds that each smaller story gets. Without an event, a story takes another course, in
// which chance may hide the fault.
const shrinkAttempts = 3

// shrink returns a story with fewer events, and a seed with which it breaks the promise.
func shrink(t *testing.T, s world.Story, first uint64, promise string) (world.Story, uint64) {
	found := first
	smallest := world.Shrink(s, func(smaller world.Story) bool {
		for seed := first; seed < first+shrinkAttempts; seed++ {
			if world.RunAndJudgeWitness(t, runCommand, smaller, seed).Broken[promise] != "" {
				found = seed
				return true
			}
		}
		return false
	})
	return smallest, found
}
