package record

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This model adds the processes to the model of the protocol: one for each colour, with new code that
// is bad. A deployment only queues a restart, which happens at any later time; a newer deployment
// replaces it. An alert fires all the time, and a second runner may lag one state behind. All
// decisions come from the record's own functions.

// badCode is the way in which the new code is bad.
type badCode string

const (
	codeFails       badCode = "fails"
	codeHangs       badCode = "hangs"
	codeCrashes     badCode = "crashes"
	codeNeverStarts badCode = "never starts"
)

type rollbackModel struct {
	machine    *Machine
	fault      badCode
	newVersion string // the old code has v1

	// Parts that a variant omits.
	waivesNothing, alertIgnoresDirection, needsNoRestart, trustsOldProcesses bool
}

type modelProcess struct {
	code, queued Code
	isBroken     bool // hangs or is down
	isRestarted  bool // since its certificate
}

// modelCode is a comparable [ColorCode].
type modelCode struct {
	runs, wants           Code
	isUnknown, isRejected bool
}

type rollbackModelState struct {
	state, lagging State // lagging is zero once the second runner is fenced off
	code           sdk.PerColor[modelCode]
	channel        modelChannel
	processes      sdk.PerColor[modelProcess]

	isBack, isBlueAtZero, hasCalledDeployer, hasDeployedGreen, knowsNewVersion bool
}

func (m rollbackModel) record(s rollbackModelState) *Record {
	rec := &Record{Channel: "checkout", State: s.state, plan: m.machine.plan, machine: m.machine, Facts: Facts{Before: map[string]string{"order": "v1"}}}
	if s.knowsNewVersion {
		rec.Facts.After = map[string]string{"order": m.newVersion}
	}
	for _, color := range sdk.Colors {
		c := s.code.Of(color)
		code := ColorCode{Runs: c.runs, Wants: c.wants, IsRejected: c.isRejected}
		if c.isUnknown {
			code.Unknown = []string{"order"}
		}
		rec.Code = rec.Code.With(color, code)
	}
	rec.isDeployerUncalled = !s.hasDeployedGreen || m.trustsOldProcesses
	return rec
}

func (m rollbackModel) version(p modelProcess) string {
	if p.code == NewCode {
		return m.newVersion
	}
	return "v1"
}

func (m rollbackModel) isDown(p modelProcess) bool { return p.isBroken && m.fault != codeHangs }

func (m rollbackModel) status(s rollbackModelState) *store.Status {
	st := &store.Status{Channel: s.channel.toDocument()}
	if st.Channel.Release.ID = m.machine.plan.Release; s.isBlueAtZero {
		st.Channel.Zero = &sdk.Zero{Color: sdk.Blue}
	}
	for _, color := range sdk.Colors {
		p, isIn := s.processes.Of(color), isServing(st.Channel, color)
		if !m.isDown(p) {
			st.Processes = append(st.Processes, store.Process{Service: "order", Color: color, Version: m.version(p), Boot: fmt.Sprint(p.isRestarted)})
		} else if isIn && !m.isDown(s.processes.Of(color.Other())) {
			st.Faults = append(st.Faults, fleet.Blocker{Kind: fleet.KindDown, Service: "order", Color: color})
		}
		if !isIn {
			st.Certificates = append(st.Certificates, &store.Certificate{Color: color, Roster: []store.Evidence{{Boot: "false"}}, Processes: map[string]int{"order": 1}})
		}
	}
	return st
}

// apply returns the state after an input.
func (m rollbackModel) apply(s rollbackModelState, in Input) (rollbackModelState, error) {
	rec := m.record(s)
	if in == Rollback {
		rec.ChooseRollback(m.status(s))
	}
	next, code, err := rec.Next(in)
	if in == Rollback && (s.state.Status == Running || s.state.Status == Aborting) {
		s.lagging = s.state
	}
	s.knowsNewVersion = s.knowsNewVersion || in == Done && s.state.Status == Running && rec.Step().Phase == plan.Ramping
	s.state, s.hasCalledDeployer = next, false
	for _, color := range sdk.Colors {
		c := code.Of(color)
		s.code = s.code.With(color, modelCode{c.Runs, c.Wants, len(c.Unknown) > 0, c.IsRejected})
	}
	return s, err
}

// work returns the state after the next action of the runner. An error means that the runner is blocked.
func (m rollbackModel) work(s rollbackModelState) (rollbackModelState, error) {
	rec, ch := m.record(s), s.channel.toDocument()
	if s.state.Status != Running && s.state.Status != Aborting {
		return m.apply(s, Elapsed)
	}
	if s.state.Status == Aborting && rec.CheckAbort(m.status(s)) != nil {
		return m.apply(s, AbortTooLate)
	}
	doc, err := nextStepDocument(m.machine, s.state, ch, injectedFaults{})
	if err != nil {
		return s, err
	}
	if back := rec.Course().Back; doc != nil || m.machine.Fences(s.state) {
		s.lagging, s.isBack = State{}, back
		s.isBlueAtZero = s.isBlueAtZero && (!back || m.alertIgnoresDirection)
	}
	for _, color := range sdk.Colors {
		if isServing(ch, color) && s.processes.Of(color).isBroken && (m.waivesNothing || !rec.IsWaived("order", color)) {
			return s, errors.New("waits for a broken process")
		}
	}
	switch step := rec.Step(); {
	case doc != nil:
		return s.publish(doc)
	case s.state.Status == Aborting:
		s.processes.Blue.isRestarted = false
	case step.Kind == plan.Close, step.Kind == plan.Withdraw:
		p := s.processes.Of(step.Color)
		p.isRestarted = false
		s.processes = s.processes.With(step.Color, p)
	case step.Kind == plan.DeployTo:
		return m.deploy(s, rec, step.Color)
	}
	return m.apply(s, Done)
}

func (s rollbackModelState) publish(doc *sdk.Channel) (rollbackModelState, error) {
	if s.isBlueAtZero && doc.Share.Blue > 0 {
		return s, errors.New("blue is kept at zero")
	}
	s.channel = s.channel.withDocument(doc)
	return s, nil
}

func (m rollbackModel) deploy(s rollbackModelState, rec *Record, color sdk.Color) (rollbackModelState, error) {
	p, ch := s.processes.Of(color), s.channel.toDocument()
	if isServing(ch, color) {
		return s, store.ErrNotDrained
	}
	for _, d := range rec.Deployments(ch, color) {
		if !s.hasCalledDeployer {
			if p.queued = NewCode; d.Restore {
				p.queued, p.isRestarted = OldCode, false // see store.Deployment.StartedAfter
			}
			s.processes, s.hasCalledDeployer = s.processes.With(color, p), true
			s.hasDeployedGreen = s.hasDeployedGreen || color == sdk.Green
			return s, nil
		}
		want := rec.DeploymentTarget(d)
		needsRestart := len(want.Services) > 0 && !p.isRestarted && (!m.needsNoRestart || !d.Restore)
		if version := want.Versions["order"]; m.isDown(p) || needsRestart || version != "" && version != m.version(p) {
			return s, errors.New("waits for the deployment")
		}
	}
	return m.apply(s, Done)
}

// progress returns the states that follow without an operator, and without further bad luck.
func (m rollbackModel) progress(s rollbackModelState) (next []rollbackModelState) {
	if n, err := m.work(s); err == nil {
		next = append(next, n)
	}
	for _, color := range sdk.Colors {
		if code := s.processes.Of(color).queued; code != "" {
			n := s
			n.processes = s.processes.With(color, modelProcess{code: code, isRestarted: true, isBroken: code == NewCode && m.fault == codeNeverStarts})
			next = append(next, n)
		}
	}
	return next
}

// disturbances returns the states after a fault, the alert, or a publish of the second runner.
func (m rollbackModel) disturbances(s rollbackModelState) (next []rollbackModelState) {
	ch := s.channel.toDocument()
	for _, color := range sdk.Colors {
		if n, p := s, s.processes.Of(color); p.code == NewCode && m.fault != codeFails {
			p.isBroken = true
			n.processes = s.processes.With(color, p)
			next = append(next, n)
		}
	}
	if doc, err := transition.BeginAbort(ch, sdk.Blue); err == nil && s.code.Green.runs != NewCode && (!s.isBack || m.alertIgnoresDirection) {
		n, _ := s.publish(doc)
		n.isBlueAtZero, n.lagging = true, State{}
		next = append(next, n)
	}
	if s.lagging != (State{}) {
		if doc, _ := nextStepDocument(m.machine, s.lagging, ch, injectedFaults{}); doc != nil {
			n, _ := s.publish(doc)
			next = append(next, n)
		}
	}
	if n, err := m.apply(s, Fail); err == nil {
		next = append(next, n)
	}
	return next
}

// check visits all reachable states. Each offered input must be accepted. Each state must offer a
// rollback, or reach the end of one without an operator. At the end, only old code runs.
func (m rollbackModel) check() (states int, err error) {
	start := rollbackModelState{
		state: m.machine.Begin(), code: sdk.Both(modelCode{runs: OldCode, wants: OldCode}), processes: sdk.Both(modelProcess{code: OldCode}),
		channel: modelChannel{blueStage: sdk.Full, greenStage: sdk.Full, blueShare: 1, greenShare: 1},
	}
	all, index, parent := []rollbackModelState{start}, map[rollbackModelState]int{start: 0}, []int{0}
	violation := func(i int, text string) error {
		for ; i > 0; i = parent[i] {
			text += fmt.Sprintf("\n  %v", all[i])
		}
		return errors.New(text)
	}
	visit := func(from int, s rollbackModelState) int {
		if _, isKnown := index[s]; !isKnown {
			index[s], all, parent = len(all), append(all, s), append(parent, from)
		}
		return index[s]
	}
	var ends []int
	leadsTo := map[int][]int{} // only by a rollback and its own progress
	for i := 0; i < len(all); i++ {
		s := all[i]
		if p := s.processes.Green; s.channel.greenShare > 0 && p.code == OldCode && p.queued == NewCode {
			return len(all), violation(i, "green has traffic while it changes to the new code")
		}
		if s.state.Status == GivenUp {
			if ends = append(ends, i); s.channel.isActive || s.processes.Blue.code == NewCode || s.processes.Green.code == NewCode {
				return len(all), violation(i, "the release has ended, and new code serves")
			}
		}
		for _, in := range Possible(m.record(s), m.status(s)) {
			n, err := m.apply(s, in)
			if err != nil {
				return len(all), violation(i, "an offered input is refused: "+err.Error())
			}
			if j := visit(i, n); in == Rollback {
				leadsTo[j] = append(leadsTo[j], i)
			}
		}
		for _, n := range m.progress(s) {
			if j := visit(i, n); s.state.IsRollback() {
				leadsTo[j] = append(leadsTo[j], i)
			}
		}
		for _, n := range m.disturbances(s) {
			visit(i, n)
		}
	}
	reachesEnd := make([]bool, len(all))
	for ; len(ends) > 0; ends = ends[1:] {
		if i := ends[0]; !reachesEnd[i] {
			reachesEnd[i], ends = true, append(ends, leadsTo[i]...)
		}
	}
	if i := slices.Index(reachesEnd, false); i >= 0 {
		return len(all), violation(i, "a rollback does not end")
	}
	return len(all), nil
}

func newRollbackModel(fault badCode, newVersion string) rollbackModel {
	p := soak.Pick(&plan.Plan{Channel: "checkout", Release: "r", First: sdk.Blue}, newSmallPlan(sdk.Blue))
	return rollbackModel{machine: New(p), fault: fault, newVersion: newVersion}
}

func TestModelRollsBackFromEveryState(t *testing.T) {
	tier.Slow(t)
	for _, fault := range []badCode{codeFails, codeHangs, codeCrashes, codeNeverStarts} {
		for _, version := range []string{"v2", "v1"} {
			states, err := newRollbackModel(fault, version).check()
			if err != nil {
				t.Fatalf("%s %s: %v", version, fault, err)
			}
			t.Logf("%s %s: %d states", version, fault, states)
		}
	}
}

func TestModelFindsBrokenRollbacks(t *testing.T) {
	tier.Slow(t)
	for name, omit := range map[string]func(*rollbackModel){
		"steps wait for the bad code":         func(m *rollbackModel) { m.waivesNothing, m.fault = true, codeHangs },
		"an alert acts in a rollback":         func(m *rollbackModel) { m.alertIgnoresDirection, m.fault = true, codeNeverStarts },
		"an equal version needs no restart":   func(m *rollbackModel) { m.needsNoRestart = true },
		"an abort forgets the queued restart": func(m *rollbackModel) { m.trustsOldProcesses = true },
	} {
		m := newRollbackModel(codeFails, "v1")
		omit(&m)
		if states, err := m.check(); err == nil {
			t.Errorf("%s: nothing found in %d states", name, states)
		}
	}
}
