package record

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The model consists of one release with its two documents, two runners, and operators. A runner
// can be killed or suspended between any two writes. Operators give any input at any time. The test
// visits all reachable states.
//
// A runner reads the state of the release once and then works on the step. Each of its publishes is
// a compare-and-swap on the channel's document. The fence in that document must not be higher than
// the revision of the state that the runner has read.

// modelState is one state of the whole model. It is comparable, because revisions are replaced by their
// ranks.
type modelState struct {
	state    State
	revision int8 // of state
	channel  modelChannel
	runners  [2]modelRunner
}

type modelChannel struct {
	isActive              bool
	blueStage, greenStage sdk.Stage
	blueShare, greenShare int
	fence                 int8
}

// modelRunner is the memory of one runner.
type modelRunner struct {
	isBusy   bool
	state    State
	revision int8
}

func (c modelChannel) toDocument() *sdk.Channel {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Idle, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Blue: c.blueShare, Green: c.greenShare}, Stage: sdk.PerColor[sdk.Stage]{Blue: c.blueStage, Green: c.greenStage},
	}
	if c.isActive {
		ch.State = sdk.Active
	}
	return ch
}

func (c modelChannel) withDocument(ch *sdk.Channel) modelChannel {
	return modelChannel{ch.IsActive(), ch.Stage.Blue, ch.Stage.Green, ch.Share.Blue, ch.Share.Green, c.fence}
}

// injectedFaults lists the parts of the protocol that a variant omits.
type injectedFaults struct {
	ignoresFence        bool // publishes ignore the fence
	skipsFenceOnAbort   bool // an abort that needs no change publishes nothing
	skipsOpenOnAbort    bool // an abort does not open the other colour first
	skipsCompareAndSwap bool // a runner writes the state without a compare-and-swap
	allowsLateAbort     bool // an abort is accepted after the second colour has new code
}

// nextStepDocument returns the next document that the store's operation for the step publishes; nil if the
// operation is complete.
func nextStepDocument(m *Machine, s State, ch *sdk.Channel, r injectedFaults) (*sdk.Channel, error) {
	first := m.plan.First
	if s.Status == Aborting {
		return nextAbortDocument(ch, first, r)
	}
	step := m.Step(s)
	switch c := step.Color; step.Kind {
	case plan.Activate:
		if !ch.IsActive() {
			return transition.Activate(ch, sdk.Release{})
		}
	case plan.Share:
		if ch.Share != step.Share {
			return transition.SetShare(ch, step.Share)
		}
	case plan.Promote:
		if ch.Stage.Of(c) != sdk.Full {
			return transition.Promote(ch, c)
		}
	case plan.Close:
		switch {
		case ch.Share.Of(c) > 0:
			return transition.StopNewRequests(ch, c)
		case ch.Stage.Of(c) > sdk.Registered:
			return transition.MoveConsumersAndJobs(ch, c)
		case ch.Stage.Of(c) == sdk.Registered:
			return transition.TakeOut(ch, c)
		}
	case plan.Withdraw:
		return nextAbortDocument(ch, c, r)
	case plan.Open:
		if ch.Stage.Of(c) == sdk.Out {
			return transition.RegisterColor(ch, c)
		}
	case plan.Finish:
		switch {
		case !ch.IsActive():
		case NeedsShareBeforeFinish(s, ch):
			return transition.SetShare(ch, sdk.Both(1))
		case ch.Stage != sdk.Both(sdk.Full) || ch.Share.Blue != ch.Share.Green:
			return transition.EqualizeShares(ch)
		default:
			return transition.Deactivate(ch)
		}
	}
	return nil, nil
}

func nextAbortDocument(ch *sdk.Channel, first sdk.Color, r injectedFaults) (*sdk.Channel, error) {
	second := first.Other()
	switch stage := ch.Stage.Of(first); {
	case !ch.IsActive(), stage == sdk.Out && ch.Stage.Of(second) == sdk.Full:
		return nil, nil
	case ch.Stage.Of(second) == sdk.Out && !r.skipsOpenOnAbort:
		return transition.RegisterColor(ch, second)
	case ch.Share.Of(first) > 0 || stage > sdk.Registered || ch.Stage.Of(second) != sdk.Full:
		return transition.BeginAbort(ch, first)
	}
	return transition.TakeOut(ch, first)
}

var errInvariantViolated = errors.New("broken")

// nextStates returns all possible next worlds.
func (w modelState) nextStates(m *Machine, r injectedFaults) ([]modelState, error) {
	var next []modelState
	for _, in := range OperatorInputs {
		if s, ok := m.applyModelInput(w.state, in, r); ok {
			next = append(next, w.withReleaseState(s))
		}
	}
	for _, in := range []Input{Elapsed, GateBad, Override} { // from an up-to-date runner, and from an operator
		if s, ok := m.applyModelInput(w.state, in, r); ok {
			next = append(next, w.withReleaseState(s))
		}
	}
	// All runners of an abort see that the old code is gone, so none of them opens its colour.
	if s, ok := m.applyModelInput(w.state, AbortTooLate, r); ok && !w.runners[0].isBusy && !w.runners[1].isBusy && !isServing(w.channel.toDocument(), m.plan.First.Other()) {
		next = append(next, w.withReleaseState(s))
	}
	for i := range w.runners {
		if !w.runners[i].isBusy {
			if w.state.Status == Running || w.state.Status == Aborting {
				n := w
				n.runners[i] = modelRunner{true, w.state, w.revision}
				next = append(next, n)
			}
			continue
		}
		dead := w
		dead.runners[i] = modelRunner{}
		next = append(next, dead)
		moved, err := w.statesAfterRunnerWrite(m, i, r)
		if err != nil {
			return nil, err
		}
		next = append(next, moved...)
	}
	for i := range next {
		next[i] = next[i].normalizeRevisions()
	}
	return next, nil
}

func (m *Machine) applyModelInput(s State, in Input, r injectedFaults) (State, bool) {
	if r.allowsLateAbort && in == Abort && !s.Over() && s.Status != Aborting && s.Status != Aborted {
		return State{Status: Aborting, At: s.At, Deployed: s.Deployed}, true
	}
	next, err := m.Next(s, in, Conditions{})
	return next, err == nil
}

// statesAfterRunnerWrite returns the worlds after one write of a runner.
func (w modelState) statesAfterRunnerWrite(m *Machine, i int, r injectedFaults) ([]modelState, error) {
	me := w.runners[i]
	ch := w.channel.toDocument()
	doc, err := nextStepDocument(m, me.state, ch, r)
	stale := me.revision != w.revision
	if err != nil {
		if !stale {
			return nil, fmt.Errorf("%w: %s at %+v refused: %w", errInvariantViolated, m.Step(me.state), w.channel, err)
		}
		w.runners[i] = modelRunner{}
		return []modelState{w}, nil
	}
	fenced := w.channel.fence > me.revision && !r.ignoresFence
	switch {
	case fenced:
		w.runners[i] = modelRunner{}
		return []modelState{w}, nil
	case doc == nil && m.Fences(me.state) && w.channel.fence != me.revision && !r.skipsFenceOnAbort:
		doc = ch // the same content again, with the fence
		fallthrough
	case doc != nil:
		if err := transition.Check(ch, withNextRevision(ch, doc), transition.Proof{Serving: sdk.Both[int64](1), Claimed: true}); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", errInvariantViolated, m.Step(me.state), err)
		}
		if err := w.checkInvariants(m, me, doc); err != nil {
			return nil, err
		}
		w.channel = w.channel.withDocument(doc)
		w.channel.fence = me.revision
		return []modelState{w}, nil
	}
	// There is nothing left to publish: the state advances.
	w.runners[i] = modelRunner{}
	if stale && !r.skipsCompareAndSwap {
		return []modelState{w}, nil
	}
	if step := m.Step(me.state); me.state.Status == Running && step.Kind == plan.DeployTo && w.channel.toDocument().Stage.Of(step.Color) != sdk.Out {
		return nil, fmt.Errorf("%w: deployed to %s, which is %+v", errInvariantViolated, step.Color, w.channel)
	}
	s, err := m.Next(me.state, Done, Conditions{})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errInvariantViolated, err)
	}
	failed := w
	if f, err := m.Next(me.state, Fail, Conditions{}); err == nil {
		failed = w.withReleaseState(f)
	}
	return []modelState{w.withReleaseState(s), failed}, nil
}

func withNextRevision(from, to *sdk.Channel) *sdk.Channel {
	c := to.Clone()
	c.Revision = from.Revision + 1
	return c
}

// checkInvariants checks a publish against the invariants of a release.
func (w modelState) checkInvariants(m *Machine, me modelRunner, doc *sdk.Channel) error {
	first := m.plan.First
	now := w.channel.toDocument()
	switch {
	case w.state.Status == Aborted && (doc.Share != now.Share || doc.Stage != now.Stage):
		return fmt.Errorf("%w: %+v was published after the abort, by a runner at %+v", errInvariantViolated, doc.Stage, me.state)
	case w.state.Status == Running && m.Step(w.state).Kind == plan.DeployTo && doc.Stage.Of(m.Step(w.state).Color) != sdk.Out:
		return fmt.Errorf("%w: %s comes in while it is deployed", errInvariantViolated, m.Step(w.state).Color)
	case w.state.Over() && doc.IsActive():
		return fmt.Errorf("%w: published after the end", errInvariantViolated)
	case me.state.Status == Aborting && isServing(now, first.Other()) && doc.Share.Of(first) > 0:
		return fmt.Errorf("%w: the first publish of an abort leaves %s a share", errInvariantViolated, first)
	}
	return nil
}

func isServing(ch *sdk.Channel, c sdk.Color) bool { return ch.Stage.Of(c) >= sdk.Registered }

func (w modelState) withReleaseState(s State) modelState {
	w.state = s
	w.revision = 100
	return w
}

// normalizeRevisions replaces the revisions by their ranks: only their order matters.
func (w modelState) normalizeRevisions() modelState {
	all := []int8{w.revision, w.channel.fence}
	for _, r := range w.runners {
		if r.isBusy {
			all = append(all, r.revision)
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	rank := func(v *int8) { *v = int8(slices.Index(all, *v)) }
	rank(&w.revision)
	rank(&w.channel.fence)
	for i := range w.runners {
		if w.runners[i].isBusy {
			rank(&w.runners[i].revision)
		}
	}
	if lessRunner(w.runners[1], w.runners[0]) { // the runners are interchangeable
		w.runners[0], w.runners[1] = w.runners[1], w.runners[0]
	}
	return w
}

// lessRunner orders the runners. Two busy runners with the same revision have read the same state.
func lessRunner(a, b modelRunner) bool {
	if a.isBusy != b.isBusy {
		return b.isBusy
	}
	return a.revision < b.revision
}

// exploreModel visits all reachable states. It returns their number and the first violation, with the
// path to it.
func exploreModel(m *Machine, r injectedFaults) (int, error) {
	start := modelState{state: m.Begin(), channel: modelChannel{blueStage: sdk.Full, greenStage: sdk.Full, blueShare: 1, greenShare: 1}}
	from := map[modelState]modelState{start: start}
	queue := []modelState{start}
	before := map[modelState][]modelState{}
	var ends []modelState
	for len(queue) > 0 {
		w := queue[0]
		queue = queue[1:]
		if w.state.Over() {
			ends = append(ends, w)
			if w.channel.isActive {
				return len(from), fmt.Errorf("%w: over, and the channel is active", errInvariantViolated)
			}
		}
		next, err := w.nextStates(m, r)
		if err != nil {
			return len(from), fmt.Errorf("%w\n%s", err, formatPathToState(from, w))
		}
		for _, n := range next {
			before[n] = append(before[n], w)
			if _, known := from[n]; !known {
				from[n] = w
				queue = append(queue, n)
			}
		}
	}
	reach := map[modelState]bool{}
	for len(ends) > 0 {
		w := ends[len(ends)-1]
		ends = ends[:len(ends)-1]
		if reach[w] {
			continue
		}
		reach[w] = true
		ends = append(ends, before[w]...)
	}
	for w := range from {
		if !reach[w] {
			return len(from), fmt.Errorf("%w: no way to an end\n%s", errInvariantViolated, formatPathToState(from, w))
		}
	}
	return len(from), nil
}

func formatPathToState(from map[modelState]modelState, w modelState) string {
	text := ""
	for {
		text = fmt.Sprintf("  %+v\n", w) + text
		if from[w] == w {
			return text
		}
		w = from[w]
	}
}

func newSmallPlan(first sdk.Color) *plan.Plan {
	return &plan.Plan{
		Channel: "checkout", Release: "r", First: first,
		Drain:   plan.Ramp{Steps: plan.Percents{2500}},
		Ramp:    plan.Ramp{Steps: plan.Percents{1000}, Hold: 1, Manual: true},
		Verify:  plan.Verify{Manual: true},
		Balance: plan.Ramp{Steps: plan.Percents{2500}, Hold: 1},
	}
}

func TestModelKeepsInvariants(t *testing.T) {
	tier.Slow(t)
	short := &plan.Plan{Channel: "checkout", Release: "r", First: sdk.Green, Deploy: plan.Deploy{Manual: true}}
	for name, p := range map[string]*plan.Plan{"all kinds of steps": newSmallPlan(sdk.Blue), "the shortest plan": short} {
		n, err := exploreModel(New(p), injectedFaults{})
		if err != nil {
			t.Fatalf("%s: after %d states: %v", name, n, err)
		}
		t.Logf("%s: %d states", name, n)
	}
}

// The model detects each omission in the protocol.
func TestModelFindsInjectedFaults(t *testing.T) {
	tier.Slow(t)
	for name, r := range map[string]injectedFaults{
		"publishes without the fence":                   {ignoresFence: true},
		"an abort with nothing to do leaves no fence":   {skipsFenceOnAbort: true},
		"an abort does not bring the other colour in":   {skipsOpenOnAbort: true},
		"the state is written without a comparison":     {skipsCompareAndSwap: true},
		"an abort after the second colour has new code": {allowsLateAbort: true},
	} {
		if n, err := exploreModel(New(newSmallPlan(sdk.Blue)), r); err == nil {
			t.Errorf("%s: nothing found in %d states", name, n)
		} else {
			t.Logf("%s: after %d states: %.300v", name, n, err)
		}
	}
}
