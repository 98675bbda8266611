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
//   - The settle time between the drain checks; see TestDrainWaitsForPacketsInTransit.
//   - The minimum number of processes, if views are checked; see TestOpenWaitsForServiceWithoutProcess.
//   - The second drain check and the quiet time, if no process is missing; see
//     TestDrainChecksInFlightWorkTwice and TestDisconnectedCallerBlocksDrain.
//   - The check of views during a close, if the colour is silent.
func TestMutantsAreCaught(t *testing.T) {
	quiet := func(c config) config { c.runsConsumers = false; return c }
	for _, m := range []struct {
		name    string
		without mutant
		make    func(seed uint64) config
		rule    string
	}{
		{"C1: converged without views", mutant{viewCheck: true},
			func(seed uint64) config { return blueOutConfig(seed, (*simulation).open) }, "I1"},
		{"C2: consumers start when registered", mutant{consumerStageCheck: true},
			func(seed uint64) config { return blueOutConfig(seed, (*simulation).open) }, "I1"},
		{"C3: zero at the colour only", mutant{inFlightCountAtCallers: true},
			func(seed uint64) config {
				c := quiet(bothFullConfig(seed, (*simulation).close))
				c.maxSlowTicks = 600
				return c
			}, "I1"},
		{"C3: work from before the release is not counted", mutant{undecidedWorkCount: true}, allCallersReportConfig((*simulation).closeWithStreams), "I3"},
		{"C4: no decision at the root", mutant{decisionAtFirstProcess: true},
			func(seed uint64) config { return smallShareConfig(seed, (*simulation).ramp) }, "I1"},
		{"C5: an old file is good enough", mutant{freshRulesAtStart: true},
			func(seed uint64) config { return bothFullConfig(seed, (*simulation).closeAndStartOutdatedProcess) }, "I3"},
		{"C5: born enabled", mutant{disabledFirstRegistration: true},
			func(seed uint64) config { return bothFullConfig(seed, (*simulation).closeAndRestart) }, "I3"},
		{"C6: no minimum of processes, nor views", mutant{minimumProcessCount: true, viewCheck: true}, lateProcessConfig, "I1"},
		{"C6: who vanished is counted out", mutant{missingProcessCheck: true},
			func(seed uint64) config { return bothFullConfig(seed, (*simulation).closeWithDisconnectedGateway) }, "I1"},
		{"C7: the carried colour wins", mutant{ownColorPriority: true},
			func(seed uint64) config { return smallShareConfig(seed, (*simulation).ramp) }, "edge"},
		{"C8: silence before the colour is disabled", mutant{strayRequestExclusion: true}, ignoredWeightsConfig, "model"},
		{"the trail forgets", mutant{storedDecisions: true},
			func(seed uint64) config { return smallShareConfig(seed, (*simulation).ramp) }, "I1"},
		{"C10: abort in one publish", mutant{},
			func(seed uint64) config {
				return smallShareConfig(seed, func(w *simulation) { w.abort(true); w.checker.allowsCrossings = false })
			}, "I1"},
	} {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(maxMutantRuns) {
				c := m.make(seed + 1)
				c.disabled = m.without
				if found := run(t, c).violationsOfRule(m.rule); len(found) > 0 {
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

// closeAndStartOutdatedProcess closes blue and starts a process with an old last-good file.
func (w *simulation) closeAndStartOutdatedProcess() {
	w.close()
	w.start(spec{service: "B", color: sdk.Blue, index: 3, lastGoodFile: w.outdatedLastGoodFile()})
	w.sleepTicks(200)
}
