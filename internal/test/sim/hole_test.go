package sim

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The tests in this file are schedules that break weaker forms of the protocol. Each schedule
// passes with the complete protocol, and fails without the one part that it tests.

// steadyLimits contains limits with which no message is late by chance.
var steadyLimits = limits{rulesDelay: 3, viewDelay: 3, jitter: 1, pushesPerLoss: 1 << 20}

// withoutRandomDelays removes the random influences from a config.
func withoutRandomDelays(c config) config {
	c.limits, c.losesMessages = steadyLimits, false
	return c
}

// maxSeedsPerMutant is the number of seeds with which a schedule may fail to violate the rule.
const maxSeedsPerMutant = 12

// checkOnlyMutantViolates runs the schedule with the complete protocol, which must pass, and with a mutant,
// which must violate the rule.
func checkOnlyMutantViolates(t *testing.T, rule string, without mutant, with func(seed uint64) config) {
	t.Helper()
	for seed := range uint64(maxSeedsPerMutant) {
		c := with(seed + 1)
		if seed < 2 {
			run(t, c).requireNoViolations(t)
		}
		c.disabled = without
		if len(run(t, c).violationsOfRule(rule)) > 0 {
			return
		}
	}
	t.Errorf("%+v does not break %s", without, rule)
}

// TestOpenWaitsForCallerLists covers processes that report their registration while the list of a
// caller is still older.
func TestOpenWaitsForCallerLists(t *testing.T) {
	checkOnlyMutantViolates(t, "I1", mutant{viewCheck: true}, func(seed uint64) config {
		c := withoutRandomDelays(blueOutConfig(seed, (*simulation).open))
		c.viewDelay = map[string]time.Duration{"A-blue>B": 400 * tick}
		return c
	})
}

// TestConsumersWaitForStageConsuming covers consumers and jobs that start on a colour that is
// only partly available.
func TestConsumersWaitForStageConsuming(t *testing.T) {
	checkOnlyMutantViolates(t, "I1", mutant{consumerStageCheck: true}, func(seed uint64) config {
		c := withoutRandomDelays(blueOutConfig(seed, (*simulation).open))
		c.viewDelay = map[string]time.Duration{"C-blue>B": 100 * tick}
		return c
	})
}

// TestDrainCountsRequestsOutsideChannel covers a last blue request that is in a service outside the
// channel.
func TestDrainCountsRequestsOutsideChannel(t *testing.T) {
	checkOnlyMutantViolates(t, "I1", mutant{inFlightCountAtCallers: true}, func(seed uint64) config {
		c := withoutRandomDelays(bothFullConfig(seed, (*simulation).close))
		c.runsConsumers, c.maxSlowTicks, c.requestKinds = false, 600, []string{"gw"}
		return c
	})
}

// TestDrainChecksInFlightWorkTwice covers work that moves from a process that has not reported yet to one
// that has. Only a second round with start counters detects it.
func TestDrainChecksInFlightWorkTwice(t *testing.T) {
	script := func(w *simulation) {
		x := w.findProcesses("X-1.")[0].client.Activity().Counter(channelName)
		began := false
		s := w.store.With(store.WithObserver(func(e store.Event) {
			switch e := e.(type) {
			case store.Settling:
				if !began {
					began = true
					x.Begin(sdk.Blue)
					time.AfterFunc(500*tick, func() { x.End(sdk.Blue) })
				}
			case store.Published:
				if e.Stage.Blue == sdk.Out && x.InFlight(sdk.Blue) > 0 {
					w.checker.addViolation("I1", "blue leaves while X works for it")
				}
			}
		}))
		_, err := s.Close(w.ctx, channelName, sdk.Blue)
		w.must(err)
	}
	checkOnlyMutantViolates(t, "I1", mutant{secondDrainCheck: true}, func(seed uint64) config {
		return withoutRandomRequests(withoutRandomDelays(bothFullConfig(seed, script)))
	})
}

// withoutRandomRequests switches off the random requests.
func withoutRandomRequests(c config) config {
	c.runsConsumers, c.noRandomRequests = false, true
	return c
}

// TestFirstProcessDecidesColor covers two services outside the channel that receive a new share
// at different times and decide differently for calls of the same request.
func TestFirstProcessDecidesColor(t *testing.T) {
	checkOnlyMutantViolates(t, "I1", mutant{decisionAtFirstProcess: true}, func(seed uint64) config {
		c := withoutRandomDelays(smallShareConfig(seed, func(w *simulation) {
			_, err := w.store.Share(w.ctx, channelName, sdk.PerColor[int]{Blue: 9, Green: 1})
			w.must(err)
		}))
		c.runsConsumers, c.requestKinds = false, []string{"fan"}
		c.rulesDelay = map[string]time.Duration{"Y-2": 200 * tick}
		return c
	})
}

// TestDisconnectedCallerBlocksDrain covers a caller that has lost Nacos and continues with its last rules and
// lists. It blocks the release. If an operator wrongly declares it dead, the quiet time still
// detects it if its calls come at shorter intervals.
func TestDisconnectedCallerBlocksDrain(t *testing.T) {
	t.Run("held", func(t *testing.T) {
		run(t, withoutRandomDelays(bothFullConfig(1, (*simulation).closeWithDisconnectedGateway))).requireNoViolations(t)
	})
	script := func(w *simulation) {
		gateway := w.findProcesses("gateway-1.")[0]
		gateway.disconnect()
		w.sleepTicks(50)
		calling := false
		s := w.store.With(store.WithTimeout(1000*tick), store.WithDead(gateway.id.Boot), store.WithObserver(func(e store.Event) {
			if e, ok := e.(store.Published); ok && e.Stage.Blue == sdk.Out && !calling {
				calling = true
				w.background.Go(func() {
					for range 20 {
						gateway.startRequest(w.newRequest("gw", callGraph("gw", w.random)))
						w.sleepTicks(100)
					}
				})
			}
		}))
		_, err := s.Close(w.ctx, channelName, sdk.Blue)
		w.logf("close ends with %v", err)
		w.sleepTicks(300)
	}
	overruled := func(without mutant) config {
		c := withoutRandomRequests(withoutRandomDelays(bothFullConfig(1, script)))
		c.disabled = without
		return c
	}
	t.Run("overruled", func(t *testing.T) {
		if got := run(t, overruled(mutant{})); len(got.violationsOfRule("I3")) > 0 || len(got.violationsOfRule("I1")) == 0 {
			t.Errorf("violations %v, want crossings and no start after a certificate", got.violations)
		}
	})
	t.Run("overruled without a quiet time", func(t *testing.T) {
		if got := run(t, overruled(mutant{quietTime: true})); len(got.violationsOfRule("I3")) == 0 {
			t.Error("no start after the certificate")
		}
	})
}

// TestOutdatedLastGoodFileIsIgnored covers a process with an old last-good file that contains no release.
func TestOutdatedLastGoodFileIsIgnored(t *testing.T) {
	checkOnlyMutantViolates(t, "I3", mutant{freshRulesAtStart: true}, func(seed uint64) config {
		return withoutRandomDelays(bothFullConfig(seed, (*simulation).closeAndStartOutdatedProcess))
	})
}

// TestOpenWaitsForServiceWithoutProcess covers a service without a process of the colour that is not called at
// the moment, so that no caller reports its absence.
func TestOpenWaitsForServiceWithoutProcess(t *testing.T) {
	script := func(w *simulation) {
		_, err := w.store.With(store.WithTimeout(300*tick)).Open(w.ctx, channelName, sdk.Blue)
		var wait *store.WaitError
		held := errors.As(err, &wait) && slices.ContainsFunc(wait.Holds, func(h fleet.Blocker) bool { return h.Kind == fleet.KindShort && h.Service == "C" })
		if !held {
			w.checker.addViolation("I1", "blue is open without C (%v)", err)
		}
	}
	checkOnlyMutantViolates(t, "I1", mutant{minimumProcessCount: true}, func(seed uint64) config {
		c := withoutRandomRequests(withoutRandomDelays(blueOutConfig(seed, script)))
		c.lateProcesses, c.uncalledService = blueProcessesOfC, "C"
		return c
	})
}

// TestOwnColorOverridesCarriedDecision covers a request that has passed a process without the SDK, so
// that its decision differs from the colour of the process that receives it.
func TestOwnColorOverridesCarriedDecision(t *testing.T) {
	checkOnlyMutantViolates(t, "edge", mutant{ownColorPriority: true}, func(seed uint64) config {
		c := withoutRandomDelays(smallShareConfig(seed, (*simulation).ramp))
		c.requestKinds = []string{"hop"}
		return c
	})
}

// TestMinimumWeightGetsAlmostNoCalls covers callers without the SDK, which use the weights, while the share is
// 0.
func TestMinimumWeightGetsAlmostNoCalls(t *testing.T) {
	const picks, most = 20_000, 20
	script := func(w *simulation) {
		_, err := w.store.Open(w.ctx, channelName, sdk.Blue)
		w.must(err)
		caller, blue := w.findProcesses("caller")[0], 0
		sub := caller.subs["A"]
		for range picks {
			if caller.pickByWeight(sub, sub.list.All())[0].color == sdk.Blue {
				blue++
			}
		}
		if blue > most {
			w.checker.addViolation("I2", "%d of %d picks by weight go to blue, whose share is 0", blue, picks)
		}
	}
	checkOnlyMutantViolates(t, "I2", mutant{fineGrainedWeights: true}, func(seed uint64) config {
		return withoutRandomRequests(withoutRandomDelays(blueOutConfig(seed, script)))
	})
}

// TestFallbackAppliesToOneCall checks that a correction applies to a single call: the other
// calls of the request stay on their colour.
func TestFallbackAppliesToOneCall(t *testing.T) {
	run(t, withoutRandomRequests(withoutRandomDelays(bothFullConfig(1, func(w *simulation) {
		gateway := w.findProcesses("gateway-1.")[0]
		ctx, trail := gateway.tracer.Start(withTrace(w.ctx, 1), nil)
		d, _ := sdk.Find(trail.Decisions(), channelName)
		pick := func(service string, without sdk.Color) sdk.Color {
			left := slices.DeleteFunc(slices.Clone(gateway.subs[service].list.All()), func(i instance) bool { return i.color == without })
			c := gateway.calls.Start(ctx, gateway.tracer, trail)
			defer c.End()
			return route.Pick(c, gateway.subs[service].list.Among(left, classify)).Instances[0].color
		}
		if got := pick("B", d.Color); got != d.Color.Other() {
			w.checker.addViolation("I6", "a call to B without %s goes to %s", d.Color, got)
		}
		if got := pick("C", sdk.Neutral); got != d.Color {
			w.checker.addViolation("I1", "the next call goes to %s, decided was %s", got, d.Color)
		}
	})))).requireNoViolations(t)
}

// TestOnlyHardAbortBreaksRequests checks that an abort with one publish breaks in-flight requests, and
// that an abort with two publishes does not.
func TestOnlyHardAbortBreaksRequests(t *testing.T) {
	crossed := sdk.PerColor[int]{} // Blue counts soft aborts, Green hard ones
	for seed := range uint64(4) {
		c := withoutRandomDelays(smallShareConfig(seed+1, func(w *simulation) { w.abort(false) }))
		run(t, c).requireNoViolations(t)
		c.script = func(w *simulation) { w.abort(true) }
		hard := run(t, c)
		hard.requireNoViolations(t)
		for _, rq := range hard.crossedRequests {
			if !mayCrossColors(rq.kind) {
				crossed.Green++
			}
		}
	}
	if crossed.Green == 0 {
		t.Error("a hard abort crosses nothing: the schedule does not show what it is about")
	}
}

// TestBothColorsCannotDrainAtOnce covers two colours that are drained at the same time. Each one still
// sees the other when it decides.
func TestBothColorsCannotDrainAtOnce(t *testing.T) {
	c := withoutRandomRequests(withoutRandomDelays(bothFullConfig(1, func(w *simulation) {
		w.publishUnchecked(func(ch *sdk.Channel) { ch.Stage.Blue, ch.Share = sdk.Out, sdk.PerColor[int]{Green: 1} })
		w.sleepTicks(12)
		w.publishUnchecked(func(ch *sdk.Channel) {
			ch.Stage, ch.Share = sdk.PerColor[sdk.Stage]{Blue: sdk.Full, Green: sdk.Out}, sdk.PerColor[int]{Blue: 1}
		})
		w.sleepTicks(300)
	})))
	c.limits.jitter, c.checkDelay = 0, 5*tick
	c.rulesDelay = map[string]time.Duration{"A-blue": 40 * tick, "A-green": 29 * tick}
	if got := run(t, c).violationsOfRule("I6"); len(got) == 0 {
		t.Error("published past the rules, a swap leaves A with an instance: the schedule does not show what it is about")
	}
	c.script = func(w *simulation) {
		w.checker.allowsCrossings = true
		_, err := w.store.With(store.WithTimeout(tick)).Abort(w.ctx, channelName, sdk.Blue, true)
		w.logf("%v", err)
		w.sleepTicks(12)
		_, err = w.newOperator("bob").Abort(w.ctx, channelName, sdk.Green, true)
		var rule *transition.RuleError
		if !errors.As(err, &rule) || rule.Rule != transition.RuleS2 {
			w.checker.addViolation("model", "the second abort gets %v, want a refusal by rule S2", err)
		}
		w.sleepTicks(300)
	}
	run(t, c).requireNoViolations(t)
}

// publishUnchecked publishes a change without the checks of control, like an edit in the Nacos console.
func (w *simulation) publishUnchecked(edit func(*sdk.Channel)) {
	old := w.config.get(sdk.ChannelDataID(channelName))
	ch, err := sdk.ParseChannel(old)
	if err != nil {
		w.fatal(err)
		return
	}
	ch.Revision++
	edit(ch)
	doc, err := ch.Document()
	if err == nil {
		err = w.config.compareAndSwap(sdk.ChannelDataID(channelName), doc, old)
	}
	if err != nil {
		w.fatal(err)
	}
}

// TestServiceHasOneActiveChannel activates two channels with a common service at the same time.
// Compare-and-swap for each channel allows both; the claim in the index allows only one.
func TestServiceHasOneActiveChannel(t *testing.T) {
	const second = "stock"
	for _, claims := range []bool{true, false} {
		both := 0
		for seed := range uint64(20) {
			c := withoutRandomRequests(withoutRandomDelays(bothFullConfig(seed+1, func(w *simulation) {
				s := w.newOperator("ann", store.WithReplicas(map[string]int{"A": 0, "B": 0, "C": 0, "D": 0}))
				if _, err := s.Create(w.ctx, second, []string{"C", "D"}); err != nil {
					w.fatal(err)
				}
				activate := func(channel string) {
					if !claims {
						w.activateWithoutClaim(channel)
						return
					}
					_, err := s.Activate(w.ctx, channel, sdk.Release{ID: "r1"})
					w.tolerateConflict(err)
				}
				w.inParallel(5, func() { activate(second) }, func(w *simulation) {
					time.Sleep(w.delay(5))
					activate(channelName)
				})
				rules, err := s.Rules(w.ctx)
				w.must(err)
				if rules.Channel(second).IsActive() && rules.Channel(channelName).IsActive() {
					both++
				}
			})))
			c.startsIdle, c.noProcesses = true, true
			run(t, c).requireNoViolations(t)
		}
		if claims && both > 0 || !claims && both == 0 {
			t.Errorf("with claims %t, both were active in %d of 20 runs", claims, both)
		}
	}
}

// activateWithoutClaim activates a channel with all checks but without the claim.
func (w *simulation) activateWithoutClaim(channel string) {
	old := w.config.get(sdk.ChannelDataID(channel))
	ch, err := sdk.ParseChannel(old)
	if err != nil {
		w.fatal(err)
		return
	}
	time.Sleep(w.delay(3)) // simulates the check of the other channels
	next, err := transition.Activate(ch, sdk.Release{ID: "r1"})
	w.must(err)
	doc, err := next.Document()
	if err == nil {
		err = w.config.compareAndSwap(sdk.ChannelDataID(channel), doc, old)
	}
	w.must(err)
}
