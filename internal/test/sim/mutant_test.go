package sim

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestMutantsAreCaught switches off one part of the protocol at a time. The random runs must detect
// the resulting error.
//
// Random runs give the same result without the following parts, in this model and in the one with
// which the protocol was designed. They are therefore missing here:
//
//   - The settle time between the zero rounds; see TestSettleTime.
//   - The minimum number of processes, if views are checked; see TestHole08.
//   - The second zero round and the quiet time, if no process is missing; see TestHole04 and
//     TestHole06.
//   - The check of views during a close, if the colour is silent.
func TestMutantsAreCaught(t *testing.T) {
	quiet := func(c config) config { c.starters = false; return c }
	for _, m := range []struct {
		name    string
		without mutant
		make    func(seed uint64) config
		rule    string
	}{
		{"C1: converged without views", mutant{views: true},
			func(seed uint64) config { return opening(seed, (*simulation).open) }, "I1"},
		{"C2: consumers start when registered", mutant{starting: true},
			func(seed uint64) config { return opening(seed, (*simulation).open) }, "I1"},
		{"C3: zero at the colour only", mutant{zeroAtCallers: true},
			func(seed uint64) config { c := quiet(closing(seed, (*simulation).close)); c.slow = 600; return c }, "I1"},
		{"C3: work from before the release is not counted", mutant{earlierWork: true}, reporting((*simulation).closeWithStreams), "I3"},
		{"C4: no decision at the root", mutant{rootDecision: true},
			func(seed uint64) config { return gray(seed, (*simulation).ramp) }, "I1"},
		{"C5: an old file is good enough", mutant{freshStart: true},
			func(seed uint64) config { return closing(seed, (*simulation).closeAndJoin) }, "I3"},
		{"C5: born enabled", mutant{closedStart: true},
			func(seed uint64) config { return closing(seed, (*simulation).closeAndRestart) }, "I3"},
		{"C6: no minimum of processes, nor views", mutant{minimum: true, views: true}, late, "I1"},
		{"C6: who vanished is counted out", mutant{missing: true},
			func(seed uint64) config { return closing(seed, (*simulation).closeCutOff) }, "I1"},
		{"C7: the carried colour wins", mutant{ownColor: true},
			func(seed uint64) config { return gray(seed, (*simulation).ramp) }, "edge"},
		{"C8: silence before the colour is disabled", mutant{strays: true}, ignoringWeights, "model"},
		{"the trail forgets", mutant{memory: true},
			func(seed uint64) config { return gray(seed, (*simulation).ramp) }, "I1"},
		{"C10: abort in one publish", mutant{},
			func(seed uint64) config {
				return gray(seed, func(w *simulation) { w.abort(true); w.check.allowCross = false })
			}, "I1"},
	} {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(maxMutantRuns) {
				c := m.make(seed + 1)
				c.without = m.without
				if found := run(t, c).broke(m.rule); len(found) > 0 {
					t.Logf("seed %d: %s: %s", seed+1, found[0].rule, found[0].text)
					return
				}
			}
			t.Errorf("%d runs did not break %s", maxMutantRuns, m.rule)
		})
	}
}

// maxMutantRuns is the maximum number of runs until a mutant must be detected.
const maxMutantRuns = 60

// closeAndJoin closes blue and starts a process with an old last-good file.
func (w *simulation) closeAndJoin() {
	w.close()
	w.start(spec{service: "B", color: sdk.Blue, n: 3, lastGood: w.oldFile()})
	w.wait(200)
}
