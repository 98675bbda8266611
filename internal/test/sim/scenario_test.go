package sim

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// scenario is a kind of run, with its initial state and the actions of the operator.
type scenario struct {
	name      string
	newConfig func(seed uint64) config
}

// scenarios lists all kinds of runs. A request that passes only processes with the SDK must not
// cross, unless the config allows it.
var scenarios = []scenario{
	{"open", func(seed uint64) config { return blueOutConfig(seed, (*simulation).open) }},
	{"open, a process restarts", func(seed uint64) config { return blueOutConfig(seed, withRestart((*simulation).open)) }},
	{"open, a process joins with an old file", func(seed uint64) config { return blueOutConfig(seed, withJoiningProcess((*simulation).open)) }},
	{"open, consumers join slowly", func(seed uint64) config { return blueOutConfig(seed, (*simulation).openWithConsumers) }},
	{"open, C-blue starts late", lateProcessConfig},
	{"close", func(seed uint64) config { return bothFullConfig(seed, (*simulation).close) }},
	{"release, all callers report", allCallersReportConfig((*simulation).closeAfterActivation)},
	{"release, some callers do not report", measuredQuietTimeConfig((*simulation).closeAfterActivation)},
	{"release, a process restarts", allCallersReportConfig(withRestart((*simulation).closeAfterActivation))},
	{"release, a process joins with an old file", allCallersReportConfig(withJoiningProcess((*simulation).closeAfterActivation))},
	{"release, streams from before", allCallersReportConfig((*simulation).closeWithStreams)},
	{"release, aborted", allCallersReportConfig((*simulation).abortAfterActivation)},
	{"close, callers ignore weights", ignoredWeightsConfig},
	{"close, a process restarts", func(seed uint64) config { return bothFullConfig(seed, withRestart((*simulation).close)) }},
	{"close, a process joins with an old file", func(seed uint64) config { return bothFullConfig(seed, withJoiningProcess((*simulation).close)) }},
	{"close, a drained process restarts", func(seed uint64) config { return bothFullConfig(seed, (*simulation).closeAndRestart) }},
	{"close, the server loses its data", func(seed uint64) config { return bothFullConfig(seed, (*simulation).closeAndLoseData) }},
	{"close, a gateway is cut off", func(seed uint64) config { return bothFullConfig(seed, (*simulation).closeWithDisconnectedGateway) }},
	{"release, a late gateway is cut off", allCallersReportConfig((*simulation).closeWithLateDisconnectedGateway)},
	{"release, a process has the wrong version", allCallersReportConfig((*simulation).abortWithWrongVersion)},
	{"abort", func(seed uint64) config { return smallShareConfig(seed, func(w *simulation) { w.abort(false) }) }},
	{"abort, hard", func(seed uint64) config { return smallShareConfig(seed, func(w *simulation) { w.abort(true) }) }},
	{"ramp, all of a colour killed", func(seed uint64) config { return smallShareConfig(seed, (*simulation).rampAndKill) }},
	{"abort, all of the old colour killed", func(seed uint64) config { return smallShareConfig(seed, (*simulation).killAndAbort) }},
	{"brake, abort", brakeConfig(func(w *simulation) { w.abort(false) })},
	{"brake, the old colour closes", brakeConfig((*simulation).closeGreen)},
	{"shares", func(seed uint64) config { return smallShareConfig(seed, (*simulation).ramp) }},
	{"two operators", func(seed uint64) config { return bothFullConfig(seed, (*simulation).runTwoOperators) }},
	{"swap in a hurry", func(seed uint64) config { return bothFullConfig(seed, (*simulation).abortBothColors) }},
	{"activate", activationConfig},
}

// blueOutConfig returns a config that starts with blue at stage out.
func blueOutConfig(seed uint64, script func(*simulation)) config {
	c := bothFullConfig(seed, script)
	c.blueStage, c.share = sdk.Out, sdk.PerColor[int]{Green: 1}
	return c
}

// bothFullConfig returns a config that starts with both colours at stage full.
func bothFullConfig(seed uint64, script func(*simulation)) config {
	return config{
		seed: seed, blueStage: sdk.Full, share: sdk.Both(1), runsConsumers: true,
		losesMessages: seed%2 == 0, maxSlowTicks: 150 * int(seed%4/2), script: script,
	}
}

// ignoredWeightsConfig returns a config in which callers without the SDK call blue until it is disabled.
func ignoredWeightsConfig(seed uint64) config {
	c := bothFullConfig(seed, func(w *simulation) {
		w.store = w.store.With(store.WithTimeout(2000 * tick))
		w.close()
	})
	c.ignoresWeights = true
	return c
}

// smallShareConfig returns a config that starts with a small share on blue.
func smallShareConfig(seed uint64, script func(*simulation)) config {
	c := bothFullConfig(seed, script)
	c.blueStage, c.share = sdk.Consuming, sdk.PerColor[int]{Blue: 1, Green: 3}
	return c
}

// sleepTicks waits for a number of ticks.
func (w *simulation) sleepTicks(ticks int) { time.Sleep(time.Duration(ticks) * tick) }

// must reports an operation that failed unexpectedly.
func (w *simulation) must(err error) {
	if err != nil {
		w.checker.addViolation("model", "the operator is stopped: %v", err)
	}
}

func (w *simulation) open() {
	_, err := w.store.Open(w.ctx, channelName, sdk.Blue)
	if err == nil {
		_, err = w.store.Share(w.ctx, channelName, sdk.PerColor[int]{Blue: 1 + w.random(9), Green: 1 + w.random(9)})
	}
	if err == nil {
		_, err = w.store.Promote(w.ctx, channelName, sdk.Blue)
	}
	w.must(err)
}

func (w *simulation) close() {
	_, err := w.store.Close(w.ctx, channelName, sdk.Blue)
	w.must(err)
	time.Sleep(100 * tick) // the certificate must also stay valid
}

// measuredQuietTimeConfig returns configs that start without a release. Control determines the quiet time from the
// reports.
func measuredQuietTimeConfig(script func(*simulation)) func(seed uint64) config {
	return func(seed uint64) config {
		c := bothFullConfig(seed, script)
		c.startsIdle, c.measuresQuietTime = true, true
		return c
	}
}

// allCallersReportConfig is like measured, with callers that all have the SDK.
func allCallersReportConfig(script func(*simulation)) func(seed uint64) config {
	return func(seed uint64) config {
		c := measuredQuietTimeConfig(script)(seed)
		c.requestKinds = []string{"gw", "gw", "chain", "fan", "fan", "random", "random"}
		return c
	}
}

// activate starts a release as a runner does: it does not wait for earlier requests.
func (w *simulation) activate() {
	_, err := w.store.With(store.WithSettle(0)).Activate(w.ctx, channelName, sdk.Release{ID: "r1", Stable: sdk.Green})
	w.must(err)
	w.checker.ignoreEarlierRequests()
}

func (w *simulation) closeAfterActivation() {
	w.activate()
	w.close()
}

// closeWithStreams opens long streams before the release begins.
func (w *simulation) closeWithStreams() {
	for _, p := range w.findProcesses("C-") {
		stream := &node{service: "C", extraDuration: w.delay(3000)}
		w.inFlightCalls.Go(func() { _ = p.handle(w.newRequest("stream", stream), stream, "", false) })
	}
	w.closeAfterActivation()
}

func (w *simulation) abortAfterActivation() {
	w.activate()
	w.abort(false)
}

func (w *simulation) abort(hard bool) {
	w.checker.allowsCrossings = hard
	_, err := w.store.Abort(w.ctx, channelName, sdk.Blue, hard)
	w.must(err)
	time.Sleep(100 * tick)
}

// inParallel runs f and work at the same time and waits for both. f starts after a random delay of up
// to limit ticks.
func (w *simulation) inParallel(limit int, f func(), work func(*simulation)) {
	var both sync.WaitGroup
	both.Go(func() {
		time.Sleep(w.delay(limit))
		f()
	})
	work(w)
	both.Wait()
}

// withRestart restarts a random process with the SDK during the work of the operator.
func withRestart(work func(*simulation)) func(*simulation) {
	return func(w *simulation) {
		all := slices.DeleteFunc(allProcesses(), func(s spec) bool { return s.withoutSDK })
		s := all[w.random(len(all))]
		w.inParallel(600, func() { w.restart(s) }, work)
	}
}

// withJoiningProcess adds a process with an old last-good file during the work of the operator.
func withJoiningProcess(work func(*simulation)) func(*simulation) {
	return func(w *simulation) {
		s := spec{service: []string{"A", "B", "C"}[w.random(3)], color: sdk.Colors[w.random(2)], index: 3, lastGoodFile: w.outdatedLastGoodFile()}
		w.inParallel(600, func() { w.start(s) }, work)
	}
}

// lateProcessConfig returns a config in which blue is opened before C has a blue process.
func lateProcessConfig(seed uint64) config {
	c := blueOutConfig(seed, func(w *simulation) {
		w.inParallel(400, func() {
			time.Sleep(200 * tick)
			for _, s := range w.cfg.lateProcesses {
				w.start(s)
			}
		}, (*simulation).open)
	})
	c.lateProcesses = blueProcessesOfC
	return c
}

var blueProcessesOfC = []spec{{service: "C", color: sdk.Blue, index: 1}, {service: "C", color: sdk.Blue, index: 2}}

// closeAndRestart closes blue and restarts about half of its processes. They must never become
// visible.
func (w *simulation) closeAndRestart() {
	w.close()
	var all sync.WaitGroup
	for _, s := range allProcesses() {
		if s.color == sdk.Blue && w.random(2) == 0 {
			all.Go(func() { w.restart(s) })
		}
	}
	all.Wait()
	time.Sleep(200 * tick)
}

// closeWithDisconnectedGateway disconnects a gateway before or shortly after the start of a close. Control must not
// issue a certificate while the gateway may still send calls.
func (w *simulation) closeWithDisconnectedGateway() {
	gateway := w.findProcesses("gateway-1.")[0]
	w.inParallel(100, gateway.disconnect, func(w *simulation) {
		time.Sleep(w.delay(120))
		w.expectCloseBlocked(gateway)
	})
}

func (w *simulation) expectCloseBlocked(gone *process) {
	s := w.store.With(store.WithTimeout(500 * tick))
	if w.cfg.disabled.missingProcessCheck {
		_, err := s.With(store.WithTimeout(5000*tick), store.WithDead(gone.id.Boot)).Close(w.ctx, channelName, sdk.Blue)
		w.must(err)
		w.sleepTicks(100)
		return
	}
	c, err := s.Close(w.ctx, channelName, sdk.Blue)
	var wait *store.WaitError
	switch {
	case err == nil:
		w.checker.addViolation("I3", "certified although a gateway is cut off: %v", c.Roster)
	case !errors.As(err, &wait) || !strings.Contains(err.Error(), "missing"):
		w.must(err)
	}
}

// ramp sets several shares in quick succession.
func (w *simulation) ramp() {
	for range 3 + w.random(4) {
		share := sdk.PerColor[int]{Blue: 1 + w.random(20), Green: 1 + w.random(20)}
		if _, err := w.store.Share(w.ctx, channelName, share); err != nil {
			w.must(err)
		}
	}
}

// rampAndKill kills all blue processes during a ramp.
func (w *simulation) rampAndKill() {
	w.checker.allowsFallback = true
	kill := func() {
		for _, p := range w.runningProcesses() {
			if p.id.Color == sdk.Blue {
				p.kill()
			}
		}
	}
	w.inParallel(300, kill, func(w *simulation) {
		_, err := w.store.With(store.WithTimeout(300*tick)).Share(w.ctx, channelName, sdk.PerColor[int]{Blue: 3, Green: 1})
		var wait *store.WaitError
		if err != nil && !errors.As(err, &wait) {
			w.must(err)
		}
	})
	time.Sleep(200 * tick)
}

// runTwoOperators lets two independent operators work at the same time.
func (w *simulation) runTwoOperators() {
	bob := w.newOperator("bob")
	w.inParallel(500, func() {
		for range 3 {
			w.tolerateConflict(w.runRandomOperation(bob))
		}
	}, func(w *simulation) {
		for range 2 {
			_, err := w.store.Close(w.ctx, channelName, sdk.Blue)
			w.tolerateConflict(err)
		}
	})
}

// runRandomOperation performs a random action of an operator.
func (w *simulation) runRandomOperation(s *store.Store) (err error) {
	switch w.random(4) {
	case 0:
		_, err = s.Share(w.ctx, channelName, sdk.PerColor[int]{Blue: 1 + w.random(5), Green: 1 + w.random(5)})
	case 1:
		_, err = s.Abort(w.ctx, channelName, sdk.Blue, false)
	case 2:
		_, err = s.Open(w.ctx, channelName, sdk.Blue)
	case 3:
		_, err = s.Close(w.ctx, channelName, sdk.Green)
	}
	return err
}

// tolerateConflict accepts the errors that an operator gets after another one was faster.
func (w *simulation) tolerateConflict(err error) {
	w.logf("the operator gets: %v", err)
	var rule *transition.RuleError
	if err != nil && !errors.Is(err, sdk.ErrConflict) && !errors.As(err, &rule) {
		w.must(err)
	}
}

// abortBothColors aborts blue while another operator aborts green and opens blue again.
func (w *simulation) abortBothColors() {
	w.checker.allowsCrossings = true // hard aborts may break requests
	bob := w.newOperator("bob")
	w.inParallel(40, func() {
		_, err := bob.Abort(w.ctx, channelName, sdk.Green, true)
		w.tolerateConflict(err)
		_, err = bob.Open(w.ctx, channelName, sdk.Blue)
		w.tolerateConflict(err)
		_, err = bob.Abort(w.ctx, channelName, sdk.Green, true)
		w.tolerateConflict(err)
	}, func(w *simulation) {
		_, err := w.store.Abort(w.ctx, channelName, sdk.Blue, true)
		w.tolerateConflict(err)
	})
}

// activationConfig returns a config that starts without a release. Requests that cross before the end of
// the activation do not count, because they have no decision.
func activationConfig(seed uint64) config {
	c := bothFullConfig(seed, func(w *simulation) {
		_, err := w.store.Activate(w.ctx, channelName, sdk.Release{ID: "r1", Stable: sdk.Green})
		w.must(err)
		w.checker.ignoreEarlierRequests()
		time.Sleep(200 * tick)
	})
	c.startsIdle = true
	return c
}
