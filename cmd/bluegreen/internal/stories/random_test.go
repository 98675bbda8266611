package stories

import (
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
	seedFlag   = flag.Uint64("seed", 1, "first seed")
	countFlag  = flag.Uint64("n", 0, "number of stories")
	storyFlag  = flag.String("story", "", "run this story with each seed, instead of random ones")
	shrinkFlag = flag.Bool("shrink", true, "shrink the first story that breaks each promise")
)

// attempts is how often a story runs before it counts as harmless. The same seed does not always break a promise.
const attempts = 3

func TestFixedSeeds(t *testing.T) {
	for seed := range soak.Pick[uint64](30, 1000) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { tell(t, world.Draw(seed), seed) })
	}
}

// TestRandomStories is the program behind make world.
func TestRandomStories(t *testing.T) {
	if *countFlag == 0 {
		t.Skip("run make world")
	}
	counts := map[string]int{}
	var durations []time.Duration
	for seed := *seedFlag; seed < *seedFlag+*countFlag; seed++ {
		s, began := world.Draw(seed), time.Now()
		if *storyFlag != "" {
			s = parse(t, *storyFlag)
		}
		fmt.Printf("seed %d: %v\n", seed, s) // first, because a panic of the product ends the program
		r := world.Run(t, runCommand, s, seed)
		durations = append(durations, time.Since(began))
		fmt.Printf("  %s; %d requests, %d failed\n", r.Record.State.StatusText(), r.Requests, r.Failed)
		counts["ended: "+r.Record.State.StatusText()]++
		if len(r.Broken)+len(r.Notes) > 0 || *storyFlag != "" {
			saveJournal(t, fmt.Sprint(seed), r)
		}
		for kind, example := range r.Notes {
			counts[kind]++
			fmt.Printf("  %s %.300q\n", kind, example)
		}
		for promise, example := range r.Broken {
			t.Fail()
			fmt.Printf("  BROKEN in seed %d: %s %.300q\n", seed, promise, example)
			if counts["BROKEN: "+promise]++; counts["BROKEN: "+promise] == 1 && *shrinkFlag {
				fmt.Printf("  repeat it: make world SEED=%d N=%d STORY='%v'\n", seed, attempts, shrink(t, s, seed, promise))
			}
		}
	}
	slices.Sort(durations)
	fmt.Printf("%6d stories; the median took %v\n", len(durations), durations[len(durations)/2].Round(time.Millisecond))
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		fmt.Printf("%6d %s\n", counts[kind], kind)
	}
}

func shrink(t *testing.T, s world.Story, seed uint64, promise string) world.Story {
	return world.Shrink(s, func(smaller world.Story) bool {
		for i := range uint64(attempts) {
			if world.Run(t, runCommand, smaller, seed+i).Broken[promise] != "" {
				return true
			}
		}
		return false
	})
}
