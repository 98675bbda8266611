package batch

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
)

// TestEnoughProcessesKeepRunningInEveryModelState visits all states of a few processes that a hook restarts in batches. Processes may
// fail, come back with the old code or be added, and the hook may fail and start again. In every
// state enough processes stay, and no process is restarted twice. At the end all processes have
// the new code, or there is a reason that needs an operator.
func TestEnoughProcessesKeepRunningInEveryModelState(t *testing.T) {
	rules := []struct {
		Rule
		n, want, faults int
	}{
		{Rule{Alive: Size{N: 1}}, 4, 4, 2},
		{Rule{Alive: Size{N: 3}}, 4, 4, 1},
		{Rule{Sizes: Sizes{{N: 2}}, Alive: Size{50, true}}, 3, 1, 2},
		{Rule{Sizes: Sizes{{N: 9}}}, 3, 3, 1},
	}
	for _, r := range rules {
		m := &model{t: t, rule: r.Rule, visitedStates: map[string]bool{}, finalStates: map[string]int{}}
		w := modelState{minProcesses: r.want, faultsLeft: r.faults}
		for i := range r.n {
			w.runningProcesses = append(w.runningProcesses, process{bootID: i, isReady: true})
		}
		w.nextBootID = r.n
		m.visitState(w, nil)
		t.Logf("%+v: %d states, ends %v", r, len(m.visitedStates), m.finalStates)
		if m.finalStates["all new"] == 0 {
			t.Errorf("%+v never ends well", r)
		}
	}
}

type process struct {
	bootID              int
	hasNewCode, isReady bool
	isStopping          bool // the hook has started its restart, but the process still runs
	isOrphaned          bool // the hook that started the restart has failed since
}

// modelState is the state of the model. It is a value: each step returns another one.
type modelState struct {
	runningProcesses            []process
	stoppedCount                int // restarted or failed processes, which come back
	minProcesses, nextBootID    int
	faultsLeft                  int // faults that may still occur
	previousBatch, pendingBatch Last
	restartsBegun               int // processes of the pending batch whose restart has begun
}

type model struct {
	t             *testing.T
	rule          Rule
	visitedStates map[string]bool // false while visit handles the successors of the state
	finalStates   map[string]int
}

func (m *model) visitState(w modelState, way []string) {
	key := fmt.Sprintf("%+v", w)
	if over, known := m.visitedStates[key]; known {
		if !over {
			m.t.Fatalf("%+v goes round in circles: %q", m.rule, way)
		}
		return
	}
	m.visitedStates[key] = false
	moved := false
	step := func(name string, f func(*modelState)) {
		next := w
		next.runningProcesses = slices.Clone(w.runningProcesses)
		f(&next)
		next.renumberProcesses()
		moved = true
		m.visitState(next, append(slices.Clip(way), name))
	}
	m.runRestartHook(w, way, step)
	if w.stoppedCount > 0 {
		step("comes back", func(w *modelState) { w.stoppedCount--; w.startProcess(true) })
	}
	for i, p := range w.runningProcesses {
		if !p.isReady {
			step("is ready", func(w *modelState) { w.runningProcesses[i].isReady = true })
		}
		if p.isStopping {
			step("goes", func(w *modelState) { w.runningProcesses = slices.Delete(w.runningProcesses, i, i+1); w.stoppedCount++ })
		}
	}
	if !moved {
		m.checkFinalState(w, way)
	}
	if w.faultsLeft > 0 {
		m.injectFaults(w, step)
	}
	m.visitedStates[key] = true
}

func (m *model) injectFaults(w modelState, step func(string, func(*modelState))) {
	fault := func(name string, f func(*modelState)) { step(name, func(w *modelState) { w.faultsLeft--; f(w) }) }
	for i := range w.runningProcesses {
		fault("fails", func(w *modelState) { w.runningProcesses = slices.Delete(w.runningProcesses, i, i+1); w.stoppedCount++ })
	}
	if w.stoppedCount > 0 {
		fault("comes back old", func(w *modelState) { w.stoppedCount--; w.startProcess(false) })
		fault("stays away", func(w *modelState) { w.stoppedCount-- })
	}
	fault("is added", func(w *modelState) { w.startProcess(true) })
	fault("is added, old", func(w *modelState) { w.startProcess(false) })
	fault("the hook dies", func(w *modelState) {
		w.previousBatch, w.pendingBatch, w.restartsBegun = Last{}, Last{}, 0
		for i := range w.runningProcesses {
			w.runningProcesses[i].isOrphaned = w.runningProcesses[i].isStopping
		}
	})
}

// renumberProcesses numbers the processes from 0, so that two states are equal if they differ only in names.
func (w *modelState) renumberProcesses() {
	names := map[string]string{}
	for i := range w.runningProcesses {
		names[fmt.Sprint(w.runningProcesses[i].bootID)] = fmt.Sprint(i)
		w.runningProcesses[i].bootID = i
	}
	w.nextBootID = len(w.runningProcesses)
	for _, list := range []*[]string{&w.previousBatch.Batch, &w.previousBatch.Old, &w.pendingBatch.Batch, &w.pendingBatch.Old} {
		*list = slices.Clone(*list)
		for i, name := range *list {
			(*list)[i] = cmp.Or(names[name], "gone")
		}
	}
}

func (w *modelState) startProcess(fresh bool) {
	w.runningProcesses = append(w.runningProcesses, process{bootID: w.nextBootID, hasNewCode: fresh})
	w.nextBootID++
}

// runRestartHook restarts the processes of its batch one by one, and then requests the next batch.
func (m *model) runRestartHook(w modelState, way []string, step func(string, func(*modelState))) {
	if w.restartsBegun < len(w.pendingBatch.Batch) {
		step("restart", func(w *modelState) {
			boot := w.pendingBatch.Batch[w.restartsBegun]
			if i := slices.IndexFunc(w.runningProcesses, func(p process) bool { return fmt.Sprint(p.bootID) == boot }); i >= 0 {
				w.runningProcesses[i].isStopping = true
			}
			if w.restartsBegun++; w.restartsBegun == len(w.pendingBatch.Batch) {
				w.previousBatch, w.pendingBatch, w.restartsBegun = w.pendingBatch, Last{}, 0
			}
		})
		return
	}
	a := m.rule.Next(w.toService(), w.previousBatch)
	if len(a.Batch) == 0 {
		return
	}
	ready, fresh := 0, 0
	for _, p := range w.runningProcesses {
		if p.isReady {
			ready++
		}
		if p.hasNewCode {
			fresh++
		}
		if slices.Contains(a.Batch, fmt.Sprint(p.bootID)) && (p.hasNewCode || p.isStopping && !p.isOrphaned) {
			m.t.Fatalf("%+v: %d is restarted though it is new, or twice, after %q", m.rule, p.bootID, way)
		}
	}
	if len(w.runningProcesses) < w.minProcesses || fresh < w.previousBatch.New+len(w.previousBatch.Batch) {
		m.t.Fatalf("%+v: goes on although the batch before is not back, after %q", m.rule, way)
	}
	if left, least := ready-len(a.Batch), m.rule.Alive.Of(len(w.runningProcesses)); left < least {
		m.t.Fatalf("%+v: %d are left, want %d, after %q", m.rule, left, least, way)
	}
	step(fmt.Sprint("batch ", a.Batch), func(w *modelState) { w.pendingBatch = a.Last })
}

func (w *modelState) toService() Service {
	s := Service{Want: w.minProcesses}
	for _, p := range w.runningProcesses {
		s.Processes = append(s.Processes, Process{fmt.Sprint(p.bootID), p.hasNewCode, !p.isReady})
	}
	return s
}

// checkFinalState checks a state in which no further step is possible.
func (m *model) checkFinalState(w modelState, way []string) {
	a := m.rule.Next(w.toService(), w.previousBatch)
	if len(a.Why) == 0 {
		if len(a.Last.Old) > 0 {
			m.t.Fatalf("%+v: over with the old code on %v, after %q", m.rule, a.Last.Old, way)
		}
		m.finalStates["all new"]++
		return
	}
	for _, why := range a.Why {
		if why.Kind == Unready || why.Kind == There {
			m.t.Fatalf("%+v: ends with %+v, after %q", m.rule, a.Why, way)
		}
		m.finalStates[[...]string{"unready", "there", "came back old", "away", "few"}[why.Kind]]++
	}
}
