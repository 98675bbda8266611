package versionset

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// testCluster has gateways that submit units, and an operator, with a fake clock.
type testCluster struct {
	t            *testing.T
	memory       *store.Memory
	versionSets  *Lines
	liveGateways map[string]*gateway
	pushDelay    func() time.Duration // delay of pushes; nil: none
}

// laggingSource is a source that delays its pushes.
type laggingSource struct {
	*store.Memory

	pushDelay func() time.Duration
}

func (l laggingSource) Watch(dataID string, changed func(string)) (func(), error) {
	if l.pushDelay == nil {
		return l.Memory.Watch(dataID, changed)
	}
	return l.Memory.Watch(dataID, func(text string) { time.AfterFunc(l.pushDelay(), func() { changed(text) }) })
}

type gateway struct {
	*line.Follower

	client *sdk.Client
	bootID string
}

func withCluster(t *testing.T, f func(t *testing.T, w *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &testCluster{t: t, memory: store.NewMemory(), liveGateways: map[string]*gateway{}}
		w.versionSets = w.newOperator("ann")
		if _, err := w.versionSets.Add(t.Context(), "spark", newSet("a")); err != nil {
			t.Fatal(err)
		}
		f(t, w)
	})
}

func (w *testCluster) newOperator(name string, opts ...store.Option) *Lines {
	return New(store.New(w.memory, append(opts, store.WithAuthor(name))...))
}

func (w *testCluster) startGateway(boot string) *gateway {
	w.t.Helper()
	client := sdktest.NewClient(w.t, sdk.Identity{Service: "submit", Host: "h-" + boot, PID: 7, Boot: boot}, laggingSource{w.memory, w.pushDelay}, sdk.WithReporter(w.memory.Reporter()))
	g := &gateway{line.Follow(client, "spark"), client, boot}
	w.liveGateways[boot] = g
	return g
}

// crashGateway stops a gateway without a goodbye.
func (w *testCluster) crashGateway(g *gateway) {
	w.t.Helper()
	noted, err := line.Holders(w.t.Context(), w.memory, "spark")
	if err != nil {
		w.t.Fatal(err)
	}
	w.stopGateway(g) // ends its goroutines
	for _, o := range noted {
		if o.Boot == g.bootID {
			w.recordUnits(o)
		}
	}
}

func (w *testCluster) recordUnits(o line.Holder) {
	w.t.Helper()
	if err := line.EditHolder(context.Background(), w.memory, "spark", o.Boot, func(*line.Holder) *line.Holder { return &o }); err != nil {
		w.t.Error(err)
	}
}

func (w *testCluster) stopGateway(g *gateway) {
	w.t.Helper()
	sdktest.Shutdown(w.t, g.client)
	delete(w.liveGateways, g.bootID)
}

func (w *testCluster) beginUnit(g *gateway) *line.Unit {
	w.t.Helper()
	u, err := g.Begin(w.t.Context(), nil)
	if err != nil {
		w.t.Fatal(err)
	}
	return u
}

func (w *testCluster) applySteps(steps ...Step) {
	w.t.Helper()
	for _, s := range steps {
		if _, err := w.versionSets.Move(w.t.Context(), "spark", s); err != nil {
			w.t.Fatalf("%s: %v", s.description, err)
		}
	}
}

// switchToSetB makes all new units take b.
func (w *testCluster) switchToSetB() {
	w.t.Helper()
	w.applySteps(newAddSetStep(newSet("b")), Swap("b", 100))
}

// tryRetireSetA tries to remove a, and returns the text of the error.
func (w *testCluster) tryRetireSetA(over Over) string {
	w.t.Helper()
	l, err := w.versionSets.Retire(w.t.Context(), "spark", "a", 0, over)
	if all, _ := w.versionSets.store.History(w.t.Context(), HistoryOf("spark")); err == nil && !strings.HasSuffix(all[len(all)-1].Note, over.String()) {
		w.t.Errorf("the history says %q, want %q in it", all[len(all)-1].Note, over.String())
	}
	if err != nil {
		if l == nil || l.Set("a") == nil {
			w.t.Errorf("refused, but the set is gone: %v", err)
		}
		return err.Error()
	}
	return ""
}

func (w *testCluster) wantRetireBlocked(over Over, words ...string) {
	w.t.Helper()
	got := w.tryRetireSetA(over)
	for _, word := range words {
		if !strings.Contains(got, word) {
			w.t.Errorf("retire says %q, want %q", got, word)
		}
	}
}

func TestRetireWaitsForTheLastUnit(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		g, idle := w.startGateway("b1"), w.startGateway("b2")
		u := w.beginUnit(g)
		time.Sleep(time.Minute)
		w.wantRetireBlocked(Over{}, "100 % of new units of work use set a")
		w.switchToSetB()
		w.wantRetireBlocked(Over{}, "version sets of spark: waited", "submit/neutral h-b1:7 [b1] busy with 1 units of work on set a")
		time.AfterFunc(time.Hour, u.End)
		began := time.Now()
		l, err := w.versionSets.Retire(t.Context(), "spark", "a", 2*time.Hour, Over{})
		if took := time.Since(began); err != nil || l.Set("a") != nil || took < time.Hour || took > time.Hour+time.Minute {
			t.Errorf("retired after %v: %v", took, err)
		}
		if _, err := g.Resume(t.Context(), u.Pin()); !errors.Is(err, line.ErrNoSet) {
			t.Errorf("a unit on a retired set: %v", err)
		}
		if idle.Line().Revision != l.Revision {
			t.Errorf("revision %d, want %d", idle.Line().Revision, l.Revision)
		}
		all, err := w.versionSets.store.History(t.Context(), HistoryOf("spark"))
		if err != nil || len(all) != 4 || all[3].Note != "retire a" || all[3].By != "ann" {
			t.Errorf("history: %+v, %v", all, err)
		}
	})
}

// The units of a process that is gone are in an unknown state until another process resumes them
// or an operator declares them over.
func TestUnitsOfVanishedProcessBlockRetire(t *testing.T) {
	for _, tt := range []struct {
		name string
		end  func(w *testCluster, g *gateway, u *line.Unit)
		over Over
		want string // "": the set can be removed
	}{
		{"a goodbye after the last unit", func(w *testCluster, g *gateway, u *line.Unit) { u.End(); w.stopGateway(g) }, Over{}, ""},
		{"a goodbye with a unit", func(w *testCluster, g *gateway, _ *line.Unit) { w.stopGateway(g) }, Over{}, "[b1] missing since"},
		{"a crash with a unit", func(w *testCluster, g *gateway, _ *line.Unit) { w.crashGateway(g) }, Over{}, "may have left units of work on set a; wait until"},
		{"a crash after the last unit", func(w *testCluster, g *gateway, u *line.Unit) {
			u.End()
			time.Sleep(time.Minute)
			w.crashGateway(g)
		}, Over{}, ""},
		{"a crash just after the last unit", func(w *testCluster, g *gateway, u *line.Unit) {
			w.crashGateway(g)
			u.End() // after the last report
		}, Over{}, "may have left units of work on set a; wait until"},
		{"another process resumes the unit", func(w *testCluster, g *gateway, u *line.Unit) {
			w.crashGateway(g)
			if _, err := w.startGateway("b3").Resume(w.t.Context(), u.Pin()); err != nil {
				w.t.Error(err)
			}
			time.Sleep(time.Minute)
		}, Over{}, "[b3] busy with 1 units of work on set a"},
		{"another process resumes and ends the unit", func(w *testCluster, g *gateway, u *line.Unit) {
			w.crashGateway(g)
			units, err := w.startGateway("b3").Resume(w.t.Context(), u.Pin())
			if err != nil {
				w.t.Fatal(err)
			}
			units[0].End()
			time.Sleep(time.Minute)
		}, Over{}, ""},
		{"an operator declares the unit ended", func(w *testCluster, g *gateway, _ *line.Unit) { w.crashGateway(g) }, Over{Boots: []string{"b1"}}, ""},
		{"an operator declares a live process ended", func(*testCluster, *gateway, *line.Unit) {}, Over{Boots: []string{"b1"}, Longest: time.Nanosecond}, "[b1] busy"},
		{"no unit can run for so long", func(w *testCluster, g *gateway, _ *line.Unit) {
			w.crashGateway(g)
			w.wantRetireBlocked(Over{Longest: time.Hour}, "[b1] missing")
			time.Sleep(time.Hour + time.Minute)
		}, Over{Longest: time.Hour}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startGateway("b2")
				g := w.startGateway("b1")
				u := w.beginUnit(g)
				w.switchToSetB()
				tt.end(w, g, u)
				if got := w.tryRetireSetA(tt.over); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
					t.Errorf("got %q, want %q", got, tt.want)
				}
			})
		})
	}
}

// A process reports a unit that has begun under the old document only some seconds later, but it
// has stored a note before.
func TestUnreportedUnitBlocksRetire(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		g := w.startGateway("b1")
		u := w.beginUnit(g)
		if agents, _ := w.memory.Agents(t.Context()); len(agents) != 0 {
			t.Fatal("the process has reported already")
		}
		text, _ := w.memory.Load(t.Context(), line.DataID("spark"))
		l, err := line.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range []Step{newAddSetStep(newSet("b")), Swap("b", 100)} { // published without the waits of an operator
			if l, err = s.apply(l, 0, sdk.PublishInfo{By: "ann"}); err != nil {
				t.Fatal(err)
			}
		}
		if text, err = l.Document(); err != nil {
			t.Fatal(err)
		}
		w.memory.Put(line.DataID("spark"), text)
		w.wantRetireBlocked(Over{}, "[b1] missing")
		time.Sleep(time.Minute)
		w.wantRetireBlocked(Over{}, "[b1] busy with 1 units of work on set a")
		u.End()
	})
}

// A process that does not have the newest document may still begin units on the set.
func TestRetireWaitsForLaggingProcesses(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.pushDelay = func() time.Duration { return time.Hour }
		w.startGateway("b1")
		time.Sleep(time.Minute)
		hasty := New(w.versionSets.store, WithTimeout(0))
		for _, s := range []Step{newAddSetStep(newSet("b")), Swap("b", 100)} {
			if _, err := hasty.Move(t.Context(), "spark", s); err == nil || !strings.Contains(err.Error(), "[b1] behind at revision 1") {
				t.Errorf("%s: %v", s.description, err)
			}
		}
		w.wantRetireBlocked(Over{}, "[b1] behind at revision 1")
		time.Sleep(time.Minute)
		if got := w.tryRetireSetA(Over{}); got != "" {
			t.Errorf("after the poll: %s", got)
		}
	})
}

// A process without a report may have chosen its set by the old document, and may store its note
// only after the first check. So Retire checks twice.
func TestRetireChecksTwice(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.switchToSetB()
		time.AfterFunc(time.Second, func() { w.recordUnits(line.Holder{Boot: "b1", Units: map[string]int64{"a": 0}}) })
		w.wantRetireBlocked(Over{}, "[b1] missing")
	})
}

// If two operators change a line at the same time, one succeeds and the other one gets an error.
// An alert always succeeds.
func TestConcurrentStepsConflictButEmergencyStopRetries(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startGateway("b1")
		w.applySteps(newAddSetStep(newSet("b")), newAddSetStep(newSet("c")))
		before, err := w.versionSets.Line(t.Context(), "spark")
		if err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		errs := make([]error, 2)
		for i, name := range []string{"b", "c"} {
			wg.Go(func() { _, errs[i] = w.newOperator("op").Move(t.Context(), "spark", Swap(name, 20)) })
		}
		wg.Wait()
		lost := 0
		for _, err := range errs {
			if r := (&RefusedError{}); errors.Is(err, sdk.ErrConflict) || errors.As(err, &r) {
				lost++
			} else if err != nil {
				t.Error(err)
			}
		}
		now, err := w.versionSets.Line(t.Context(), "spark")
		if err != nil || lost != 1 || now.Revision != before.Revision+1 {
			t.Errorf("%d were told, revision %d after %d, %v", lost, now.Revision, before.Revision, err)
		}
		for i := range errs { // each call may read the document before the other one publishes
			wg.Go(func() {
				step := Zero(fmt.Sprint("alert ", i))
				_, errs[i] = w.newOperator("alert").Move(t.Context(), "spark", step)
			})
		}
		wg.Wait()
		if now, err = w.versionSets.Line(t.Context(), "spark"); err != nil || errors.Join(errs...) != nil || now.Percent != 0 || now.Zero == nil {
			t.Errorf("after two alerts: %s, %v, %v", summarizeSets(now), errs, err)
		}
	})
}

func TestLiftingZeroShareNeedsOperatorAndReason(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.switchToSetB()
		w.applySteps(Zero("sums"))
		if _, err := w.versionSets.Move(t.Context(), "spark", Lift()); !errors.Is(err, store.ErrOperatorRequired) {
			t.Errorf("without a reason: %v", err)
		}
		if _, err := w.newOperator("ann", store.WithNote("fixed")).Move(t.Context(), "spark", Lift()); err != nil {
			t.Error(err)
		}
	})
}

// After a restore from an old backup, the next step gets a higher revision than the processes
// have.
func TestRevisionAfterRestoreExceedsReportedRevisions(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		g := w.startGateway("b1")
		time.Sleep(time.Minute)
		backup, _ := w.memory.Load(t.Context(), line.DataID("spark"))
		w.switchToSetB()
		w.applySteps(Percent(40), Percent(60))
		w.memory.Put(line.DataID("spark"), backup)
		w.applySteps(newAddSetStep(newSet("c")))
		if got := summarizeSets(g.Line()); got != "6 a|: a=100 (c since 6)" {
			t.Errorf("the process follows %s", got)
		}
	})
}

func TestRetireFailsWithoutReadableReports(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startGateway("b1")
		w.switchToSetB()
		w.memory.SetError(errors.New("away"))
		if _, err := New(w.versionSets.store.With(store.WithRetryTimeout(0))).Retire(t.Context(), "spark", "a", time.Hour, Over{}); err == nil || !strings.Contains(err.Error(), "away") {
			t.Errorf("retired without a look at processes: %v", err)
		}
		w.memory.SetError(nil)
		if _, err := w.versionSets.Line(t.Context(), "sql"); !errors.Is(err, line.ErrNoLine) {
			t.Errorf("a line that is not there: %v", err)
		}
		if all, err := w.versionSets.Names(t.Context()); err != nil || fmt.Sprint(all) != "[spark]" {
			t.Errorf("lines: %v, %v", all, err)
		}
	})
}
