package stories

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

var seedsFlag = flag.Uint64("seeds", 0, "run the selected tests with so many seeds, from -seed on, and judge how often each one fails")

// maxMissRate is the part of the seeds with which a story may miss what its test expects. It may never break a promise.
const maxMissRate = 0.01

// testsWithOwnSeeds ignore the flag -seed.
const testsWithOwnSeeds = "^Test(KnownFaults|SeedReplaysItsRun|QuickStories)$"

var failedTest = regexp.MustCompile(`(?m)^ *--- FAIL: (\S+)`)

// judgeRates runs the selected tests once for each seed, each time in a new process.
func judgeRates(ctx context.Context, selection string) error {
	var all misses
	for seed := *seedFlag; seed < *seedFlag+*seedsFlag; seed++ {
		out, err := exec.CommandContext(ctx, os.Args[0], "-test.short", "-test.run="+selection, "-test.skip="+testsWithOwnSeeds,
			fmt.Sprint("-seed=", seed), "-journals="+*journalsFlag).CombinedOutput()
		fmt.Printf("seed %d: %s", seed, out)
		all.add(seed, string(out), err == nil)
	}
	for _, test := range slices.Sorted(maps.Keys(all.seedsByTest)) {
		fmt.Printf("%s has failed with %d of %d seeds: %v\n", test, len(all.seedsByTest[test]), all.runs, all.seedsByTest[test])
	}
	return all.check()
}

// misses adds up the runs of the test program. The zero value has none.
type misses struct {
	runs        int
	seedsByTest map[string][]uint64
	findings    []error
}

func (m *misses) add(seed uint64, output string, hasPassed bool) {
	if m.runs++; m.seedsByTest == nil {
		m.seedsByTest = map[string][]uint64{}
	}
	failed := failedTest.FindAllStringSubmatch(output, -1)
	for i, test := range failed {
		if hasFailedSubtest := i+1 < len(failed) && strings.HasPrefix(failed[i+1][1], test[1]+"/"); !hasFailedSubtest {
			m.seedsByTest[test[1]] = append(m.seedsByTest[test[1]], seed)
		}
	}
	switch {
	case strings.Contains(output, brokenPromise):
		m.findings = append(m.findings, fmt.Errorf("seed %d has broken a promise; see above", seed))
	case !hasPassed && !strings.HasSuffix(output, "\nFAIL\n"):
		m.findings = append(m.findings, fmt.Errorf("seed %d has crashed or left a goroutine; see above", seed))
	case strings.Contains(output, "no tests to run"):
		m.findings = append(m.findings, fmt.Errorf("seed %d has run no test; check RUN", seed))
	}
}

// check returns an error for each finding, and for each test that has failed more often than [maxMissRate] explains.
func (m *misses) check() error {
	problems := slices.Clone(m.findings)
	limit := min(world.CountLimit(m.runs, maxMissRate), m.runs/2)
	for _, test := range slices.Sorted(maps.Keys(m.seedsByTest)) {
		if seeds := m.seedsByTest[test]; len(seeds) > limit {
			problems = append(problems, fmt.Errorf("%s has failed with %d of %d seeds, want at most %d\n\t%s",
				test, len(seeds), m.runs, limit, formatCommand(test, seeds[0], flag.Value.String)))
		}
	}
	return errors.Join(problems...)
}

func TestRatesExcuseOnlyRareMisses(t *testing.T) {
	const miss = "--- FAIL: TestA (1s)\n    --- FAIL: TestA/it's_slow (1s)\n        got 51, want 50\nFAIL\n"
	for name, tt := range map[string]struct {
		output   string
		failures int // of 40 runs
		want     string
	}{
		"rare miss":      {miss, 1, ""},
		"frequent miss":  {miss, 8, "TestA/it's_slow has failed with 8 of 40 seeds, want at most 4\n\tmake stories SEED=0 RUN='^TestA$/^it.s_slow$'"},
		"broken promise": {"--- FAIL: TestA (1s)\n    " + brokenPromise + "a call failed\nFAIL\n", 1, "seed 0 has broken a promise"},
		"panic":          {"--- FAIL: TestA (1s)\npanic: nil map\n", 1, "seed 0 has crashed"},
		"leak":           {"PASS\nleakcheck: found a goroutine\n", 1, "seed 0 has crashed or left a goroutine"},
	} {
		var m misses
		for seed := range 40 {
			if seed < tt.failures {
				m.add(uint64(seed), tt.output, false)
			} else {
				m.add(uint64(seed), "PASS\n", true)
			}
		}
		if got := m.check(); (got == nil) != (tt.want == "") || got != nil && !strings.HasPrefix(got.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q", name, got, tt.want)
		}
	}
}
