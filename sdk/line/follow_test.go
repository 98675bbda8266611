package line

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recordingReporter is a reporter that stores the last report.
type recordingReporter struct {
	mu    sync.Mutex
	last  sdk.Report
	count int
}

func (r *recordingReporter) Report(_ context.Context, report sdk.Report) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last, r.count = report, r.count+1
	return nil
}

func (r *recordingReporter) Close(context.Context) error { return nil }

// summary returns a short form of the line's entry in the last report.
func (r *recordingReporter) summary() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.last.Lines) == 0 {
		return ""
	}
	l := r.last.Lines[0]
	text := fmt.Sprintf("revision %d", l.Revision)
	for _, u := range l.Open {
		text += fmt.Sprintf(", %s: %d", u.Set, u.Count)
	}
	return text
}

// testProcess is a process that follows a line, together with the publisher of the line.
type testProcess struct {
	t        *testing.T
	source   *store.Memory
	reporter *recordingReporter
	client   *sdk.Client
	*Follower
}

func withTestProcess(t *testing.T, f func(t *testing.T, d *testProcess)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d := &testProcess{t: t, source: store.NewMemory(), reporter: &recordingReporter{}}
		d.client = sdktest.NewClient(t, sdk.Identity{Service: "submit", Boot: "b1"}, d.source, sdk.WithReporter(d.reporter))
		d.Follower = Follow(d.client, "spark")
		f(t, d)
		if err := d.client.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

// section returns the current entry for the next report.
func (d *testProcess) section() sdk.LineReport {
	return followerPart{d.Follower}.Section().(sdk.LineReport)
}

func (d *testProcess) publish(l *Line) {
	d.t.Helper()
	d.source.Put(DataID(l.Name), document(d.t, l))
	synctest.Wait()
}

func (d *testProcess) begin(tenant string) *Unit {
	d.t.Helper()
	u, err := d.Begin(d.t.Context(), attributesFromPairs("tenant", tenant))
	if err != nil {
		d.t.Fatal(err)
	}
	return u
}

// awaitReports waits until pending reports have been sent.
func (d *testProcess) awaitReports() { time.Sleep(time.Minute); synctest.Wait() }

func TestUnitKeepsItsSet(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		d.publish(engineVersionSets(1, 0))
		old := d.begin("ann")
		d.publish(engineVersionSets(2, 100))
		if old.Set != "3.4" || old.Value("home") != "/opt/spark-3.4" || d.begin("ann").Set != "3.5" {
			t.Errorf("the old unit has %s, %s", old.Set, old.Value("home"))
		}
		d.awaitReports()
		if got := d.reporter.summary(); got != "revision 2, 3.4: 1, 3.5: 1" {
			t.Errorf("reported: %s", got)
		}
		before := d.reporter.count
		old.End()
		old.End()
		d.awaitReports()
		if got := d.reporter.summary(); got != "revision 2, 3.5: 1" || d.reporter.count != before+1 {
			t.Errorf("reported: %s in %d reports, want one that says that the old set has none", got, d.reporter.count-before)
		}
		for range 3 { // control does not wait for units of an open set
			d.begin("bob").End()
			d.awaitReports()
		}
		if d.reporter.count != before+1 {
			t.Errorf("%d reports of units that come and go", d.reporter.count-before-1)
		}
	})
}

// The newest valid document stays in force when the document is damaged or the server fails.
func TestFollowsTheLastGoodDocument(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		if _, err := d.Begin(t.Context(), nil); !errors.Is(err, ErrNoLine) {
			t.Errorf("without a document: %v", err)
		}
		d.publish(engineVersionSets(5, 100))
		gone := func(text string) func() { return func() { d.source.Put(DataID("spark"), text) } }
		for _, tt := range []struct {
			name string
			do   func()
			want string
		}{
			{"deleted", gone(""), "the document is missing; keeping revision 5"},
			{"broken", gone("line: [spark"), "invalid document"},
			{"of another line", gone(strings.Replace(document(t, engineVersionSets(9, 0)), "spark", "sql", 1)), `belongs to a different series of version sets, "sql"`},
			{"edited under the same revision", gone(document(t, engineVersionSets(5, 0))), follow.ErrSameRevision.Error()},
			{"set back", gone(document(t, engineVersionSets(4, 0))), "the document's revision is older than the revision in use (got 4, using 5)"},
			{"the server is away", func() { d.source.SetError(errors.New("away")) }, ""},
		} {
			tt.do()
			time.Sleep(2*follow.MaxLag + 2*follow.PollInterval)
			synctest.Wait()
			if u := d.begin("ann"); u.Set != "3.5" || u.Revision != 5 {
				t.Errorf("%s: a unit takes %+v, want 3.5 at revision 5", tt.name, u.Choice)
			}
			if got := d.reporter.last.Lines[0].Problem; !strings.Contains(got, tt.want) {
				t.Errorf("%s: reported as %q, want %q", tt.name, got, tt.want)
			}
		}
		d.source.SetError(nil)
		d.publish(engineVersionSets(6, 0))
		if u := d.begin("ann"); u.Set != "3.4" {
			t.Errorf("after all that a unit takes %+v", u.Choice)
		}
		d.source.Put(DataID("spark"), document(t, engineVersionSets(5, 100))) // a push that arrives late
		synctest.Wait()
		d.source.Put(DataID("spark"), document(t, engineVersionSets(6, 0)))
		if u := d.begin("ann"); u.Set != "3.4" || d.section().Problem != "" {
			t.Errorf("after a late push a unit takes %+v, %+v", u.Choice, d.section())
		}
	})
}

// A rule takes effect only when its list is available.
func TestWaitsForLists(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		d.publish(engineVersionSets(1, 0))
		list := func(revision int64, ids string) {
			l, err := condition.NewList(condition.Header{Name: "friends", Revision: revision}, ids)
			if err != nil {
				t.Fatal(err)
			}
			text, err := l.Document()
			if err != nil {
				t.Fatal(err)
			}
			d.source.Put(sdk.ListDataID("friends"), text)
		}
		list(1, "ann")
		d.publish(engineVersionSets(2, 0.01, func(l *Line) {
			l.Gray.Entry = []Rule{{Name: "friends", When: []condition.Condition{{Attribute: "tenant", List: "friends"}}, Take: Current}}
		}))
		if u := d.begin("ann"); u.Reason != "entry:friends" {
			t.Errorf("got %+v", u.Choice)
		}
		list(2, "ann\nbob")
		synctest.Wait()
		if u := d.begin("bob"); u.Reason != "entry:friends" {
			t.Errorf("after the list has grown: %+v", u.Choice)
		}
		for _, tt := range []struct {
			revision int64
			ids      string
			want     string
		}{
			{2, "ann", "list friends: " + follow.ErrSameRevision.Error()},
			{1, "ann", "list friends: " + follow.ErrOlderRevision.Error()},
			{2, "ann\nbob", ""},
		} {
			list(tt.revision, tt.ids)
			time.Sleep(2*follow.MaxLag + 2*follow.PollInterval)
			synctest.Wait()
			if u, got := d.begin("bob"), d.reporter.last.Lines[0].Problem; u.Reason != "entry:friends" || !strings.Contains(got, tt.want) || (tt.want == "") != (got == "") {
				t.Errorf("list at revision %d with %q: %+v, reported as %q, want %q", tt.revision, tt.ids, u.Choice, got, tt.want)
			}
		}
		list(1, "ann") // a push that arrives late
		synctest.Wait()
		if got := d.section().Problem; got != "" {
			t.Errorf("after a late push: %s", got)
		}
	})
}

// recordedUnits returns a short form of the recorded units of all processes.
func (d *testProcess) recordedUnits() string {
	d.t.Helper()
	holders, err := Holders(d.t.Context(), d.source, "spark")
	if err != nil {
		d.t.Fatal(err)
	}
	var all []string
	for _, o := range holders {
		all = append(all, fmt.Sprintf("%s %v", o.Boot, o.Units))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// Units are recorded before they begin. The record is removed when the set is closed and empty.
// So the units of a lost process are known.
func TestUnitsAreRecordedBeforeTheyBegin(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		d.publish(engineVersionSets(1, 0))
		if got := d.recordedUnits(); got != "" {
			t.Errorf("before the first unit: %s", got)
		}
		first := d.begin("ann")
		second := d.begin("bob")
		if got := d.recordedUnits(); got != "b1 map[3.4:0]" {
			t.Errorf("at the first unit: %s", got)
		}
		first.End()
		d.publish(engineVersionSets(2, 100))
		d.begin("ann")
		d.awaitReports()
		if got := d.recordedUnits(); got != "b1 map[3.4:1 3.5:0]" {
			t.Errorf("with one unit on each: %s", got)
		}
		second.End()
		d.awaitReports()
		if got := d.recordedUnits(); got != "b1 map[3.5:1]" {
			t.Errorf("after the last unit on the old set: %s", got)
		}
		d.begin("bob")
		if err := d.client.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := d.recordedUnits(); got != "b1 map[3.5:2]" {
			t.Errorf("of a unit that outlives the process: %s", got)
		}
		if _, err := d.Begin(t.Context(), nil); !errors.Is(err, ErrLeaving) {
			t.Errorf("a unit is begun after the process has left: %v", err)
		}
	})
}

// A unit begins even if its set cannot be recorded. The write is repeated later.
func TestFailedUsageWriteIsRetried(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		d.publish(engineVersionSets(1, 0))
		d.source.SetError(errors.New("away"))
		began := time.Now()
		for range 3 {
			d.begin("ann")
		}
		if took := time.Since(began); took > recordTimeout {
			t.Errorf("three units began within %v", took)
		}
		d.awaitReports()
		if got := d.reporter.last.Lines[0].Problem; got != "away" {
			t.Errorf("reported: %q", got)
		}
		d.source.SetError(nil)
		d.awaitReports()
		if got := d.recordedUnits(); got != "b1 map[3.4:3]" || d.reporter.last.Lines[0].Problem != "" {
			t.Errorf("later: %s, %q", got, d.reporter.last.Lines[0].Problem)
		}
	})
}

// slowUsageStore delays each publish until the test releases it.
type slowUsageStore struct {
	*store.Memory

	unblock chan struct{}
}

func (s slowUsageStore) Publish(ctx context.Context, dataID, content, old string) error {
	<-s.unblock
	return s.Memory.Publish(ctx, dataID, content, old)
}

// Units that are resumed during another write are recorded too.
func TestResumeDuringUsageWrite(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		slow := slowUsageStore{d.source, make(chan struct{})}
		d.mu.Lock()
		d.usage.store = slow
		d.mu.Unlock()
		d.publish(engineVersionSets(1, 0))
		began := make(chan *Unit)
		go func() { began <- d.begin("ann") }()
		synctest.Wait()
		if _, err := d.Resume(t.Context(), "3.5@b0"); err != nil {
			t.Fatal(err)
		}
		close(slow.unblock)
		<-began
		d.awaitReports()
		if got := d.recordedUnits(); got != "b1 map[3.4:1 3.5:1]" {
			t.Errorf("noted: %s", got)
		}
	})
}

// Units outlive their process. After Resume, they belong to the new process.
func TestResume(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		d.publish(engineVersionSets(1, 0))
		d.publish(engineVersionSets(2, 100))
		for _, o := range []Holder{{Boot: "b0", Units: map[string]int64{"3.4": 2, "3.5": 1}}, {Boot: "b9", Units: map[string]int64{"3.4": 1}}} {
			if err := EditHolder(t.Context(), d.source, "spark", o.Boot, func(*Holder) *Holder { return &o }); err != nil {
				t.Fatal(err)
			}
		}
		units, err := d.Resume(t.Context(), "3.4@b0", "3.5@b0", "3.4@b1")
		if err != nil || len(units) != 3 || units[0].Value("home") != "/opt/spark-3.4" || units[0].Pin() != "3.4@b1" {
			t.Fatalf("got %v, %v", units, err)
		}
		if got := d.recordedUnits(); got != "b1 map[3.4:2 3.5:1], b9 map[3.4:1]" {
			t.Errorf("noted: %s", got)
		}
		d.awaitReports()
		if got := d.reporter.summary(); got != "revision 2, 3.4: 2, 3.5: 1" {
			t.Errorf("reported: %s", got)
		}
		if _, err := d.Resume(t.Context(), "3.4@b2", "3.3@b2", "3.4"); !errors.Is(err, ErrNoSet) || !strings.Contains(err.Error(), `invalid version set pin "3.4"`) {
			t.Errorf("a set that is gone: %v", err)
		}
		if len(d.section().Open) != 2 || d.section().Open[0].Count != 2 {
			t.Errorf("%+v, want the units of before", d.section().Open)
		}
	})
}

// A report about a revision must be correct for all units that begin after it. If the line
// changes while a unit begins, the unit chooses its set again.
func TestSwapWhileAUnitBegins(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		d.publish(engineVersionSets(1, 0))
		answered := 0
		u, err := d.Begin(t.Context(), func(string) (string, bool) {
			if answered++; answered == 1 {
				d.publish(engineVersionSets(2, 100))
			}
			return "ann", true
		})
		if err != nil || u.Set != "3.5" || u.Revision != 2 || len(d.section().Open) != 1 {
			t.Errorf("got %+v (%v), want the set of revision 2", u.Choice, err)
		}
	})
}

// The first document may arrive while Loaded waits for the lock. The next signal comes only with the next poll.
func TestLoadedSeesALineThatArrivesDuringItsCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		f := &Follower{name: "spark", changed: make(chan struct{})}
		result := make(chan error)
		f.mu.Lock()
		go func() { result <- f.loaded(ctx) }()
		for !isWaitingForLock("(*Follower).loaded") { // synctest.Wait does not return while a goroutine waits for a lock
			runtime.Gosched()
		}
		f.chooser.Store(&Chooser{})
		f.hasSourceAnswered = true
		f.mu.Unlock()
		if err := <-result; err != nil {
			t.Errorf("loaded has missed the line: %v", err)
		}
	})
}

// isWaitingForLock reports whether a goroutine waits for a mutex inside the function.
func isWaitingForLock(function string) bool {
	stacks := make([]byte, 1<<20)
	stacks = stacks[:runtime.Stack(stacks, true)]
	return slices.ContainsFunc(strings.Split(string(stacks), "\n\n"), func(stack string) bool {
		return strings.Contains(stack, "[sync.Mutex.Lock") && strings.Contains(stack, function)
	})
}

// Concurrent readers always see one consistent line.
func TestSwapsConcurrentSafe(t *testing.T) {
	withTestProcess(t, func(t *testing.T, d *testProcess) {
		swaps := soak.Pick[int64](40, 200)
		d.publish(engineVersionSets(1, 0))
		var began atomic.Int64
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				for d.Line().Revision < swaps {
					u, err := d.Begin(t.Context(), attributesFromPairs("tenant", "ann"))
					if err != nil {
						t.Error(err)
						return
					}
					if want := []string{"3.5", "3.4"}[u.Revision%2]; u.Set != want || u.Value("home") != "/opt/spark-"+want {
						t.Errorf("a unit has %+v and %s, want %s", u.Choice, u.Value("home"), want)
					}
					began.Add(1)
					u.End()
				}
			})
		}
		for r := int64(2); r <= swaps; r++ {
			d.source.Put(DataID("spark"), document(t, engineVersionSets(r, float64(100*((r+1)%2)))))
			for d.Line().Revision < r { // the fake clock stands still while other goroutines are running
				runtime.Gosched()
			}
		}
		wg.Wait()
		if len(d.section().Open) != 0 || began.Load() < swaps {
			t.Errorf("%d units, %v of them under way", began.Load(), d.section().Open)
		}
	})
}
