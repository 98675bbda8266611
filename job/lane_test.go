package job

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// TestOwnersInLanes checks the owners for random members. Only the baseline runs shards by
// schedule. For a run in a lane, each shard has one owner, in the nearest lane that has members.
func TestOwnersInLanes(t *testing.T) {
	index, err := sdk.ParseIndexStrict("{apiVersion: bluegreen/v1, revision: 1, channels: {shop: 1}, owners: {order: shop}, " +
		"lanes: {f-1: {services: [order], parent: f-0}, f-0: {services: [order]}, f-2: {services: [stock]}}}")
	if err != nil {
		t.Fatal(err)
	}
	order := map[string][]string{"": {""}, "f-1": {"f-1", "f-0", ""}, "f-0": {"f-0", ""}, "f-2": {""}, "gone": {""}}
	own := Definition{"@daily", 8}
	property.Check(t, func(t *rapid.T) {
		var members []Member
		for i := range rapid.IntRange(0, 12).Draw(t, "members") {
			m := Member{ID: fmt.Sprint("p", 10+i), Definition: own.String(), Lane: rapid.SampledFrom([]string{"", "", "f-1", "f-0", "f-2"}).Draw(t, "lane")}
			if m.Lane == "" {
				m.Color = rapid.SampledFrom(sdk.Colors[:]).Draw(t, "color")
			}
			members = append(members, m)
		}
		stage := sdk.PerColor[sdk.Stage]{Blue: rapid.SampledFrom([]sdk.Stage{sdk.Out, sdk.Full}).Draw(t, "blue"), Green: sdk.Full}
		rules := sdk.NewRules(sdk.FromSource, *index, []*sdk.Channel{{
			APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"order"},
			Share: sdk.PerColor[int]{Green: 1}, Stage: stage, WhenEmpty: sdk.UseOther,
		}})
		a, _ := (*Agreement)(nil).rebalance(members, eligibilityFilter(rules, "order", "", nil), shardRamp{}, sdk.Identity{Service: "order"}, "settle", own, time.Unix(0, 0))
		for lane, chain := range order {
			owners := a.Owners
			if lane != "" {
				owners = a.OwnersIn(lane, rules, members)
			}
			var may []string
			for _, of := range chain {
				for _, m := range members {
					if m.Lane == of && (of != "" || stage.Of(m.Color) == sdk.Full) {
						may = append(may, m.ID)
					}
				}
				if len(may) > 0 {
					break
				}
			}
			for i, owner := range owners {
				if len(may) == 0 && owner != "" || len(may) > 0 && !slices.Contains(may, owner) {
					t.Fatalf("in lane %q item %d is for %q, want one of %q; members %+v", lane, i, owner, may, members)
				}
			}
		}
	})
}

// triggerJobInLane requests a run in a lane and returns the processes that have started its shards within 3 s.
func (w *testService) triggerJobInLane(lane string) (by []string) {
	w.t.Helper()
	from := time.Now()
	if err := NewAdmin(w.sharedCoordinator, "order").Run(context.Background(), "settle", Note{At: from, By: "ann", Lane: lane}); err != nil {
		w.t.Fatal(err)
	}
	time.Sleep(3 * time.Second)
	for _, e := range w.startedRuns(from) {
		if !e.TriggerTime.Equal(from) || e.Lane != lane || e.Cause != string(Manual) {
			w.t.Errorf("asked for a run in %s, got %+v", lane, e)
		}
		by = append(by, e.Process)
	}
	slices.Sort(by)
	return by
}

func TestRunInLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.lanes = map[string]string{"f1": "f-1", "f2": "f-1", "p": "f-0", "s": "f-2"}
		for _, name := range []string{"b", "f1", "f2", "p", "s"} {
			w.start(name, map[string]sdk.Color{"b": sdk.Blue}[name], everyMinute, 2)
		}
		from := time.Now()
		time.Sleep(5*time.Minute + 10*time.Second)
		if s := w.processes["f1"].job.Status(); s.State != Waiting || !s.Next.IsZero() || !strings.Contains(s.Reason, "is in lane f-1") {
			t.Errorf("in a lane the job is %+v", s)
		}
		if s := w.processes["s"].job.Status(); s.State != Drained || !strings.Contains(s.Reason, "lane f-2 does not list service order") {
			t.Errorf("in a lane that does not name the service the job is %+v", s)
		}
		if w := (jobPart{w.processes["f1"].job}).Work(w.processes["f1"].client.Rules().Channel("shop"))[0]; w.State != string(Waiting) {
			t.Errorf("the report says %+v", w)
		}
		for _, tt := range []struct{ stop, lane, want string }{
			{"", "f-1", "[f1 f2]"}, {"f2", "f-1", "[f1 f1]"}, {"f1", "f-1", "[p p]"}, {"p", "f-1", "[b b]"}, {"", "f-2", "[b b]"},
		} {
			if tt.stop != "" {
				w.stop(w.processes[tt.stop])
			}
			if got := fmt.Sprint(w.triggerJobInLane(tt.lane)); got != tt.want {
				t.Errorf("a run in %s, without %q, was on %s, want %s", tt.lane, tt.stop, got, tt.want)
			}
		}
		time.Sleep(time.Minute)
		w.expectRuns(everyMinute, 2, from, time.Now().Add(-5*time.Second))
		w.stopAndVerify()
	})
}

// TestLaneRunsAndScheduledRunsAreIndependent checks that a run in a lane and the runs of the schedule neither suppress
// nor overlap each other.
func TestLaneRunsAndScheduledRunsAreIndependent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.lanes = map[string]string{"f1": "f-1"}
		w.start("b", sdk.Blue, everyMinute, 1)
		w.start("f1", sdk.Neutral, everyMinute, 1)
		w.setRunDuration(70 * time.Second) // so that a run of the schedule is always overdue
		time.Sleep(4*time.Minute + 50*time.Second)
		asked := time.Now() // the next run of the schedule starts before the shard is free for this one
		if got := w.triggerJobInLane("f-1"); len(got) != 0 {
			t.Errorf("began beside the baseline's run on %s", got)
		}
		w.setRunDuration(5 * time.Second)
		time.Sleep(3 * time.Minute)
		n := 0
		for _, e := range w.startedRuns(asked) {
			if e.Lane == "f-1" && e.Process == "f1" {
				n++
			}
		}
		if n != 1 {
			t.Errorf("the run in the lane was begun %d times", n)
		}
		w.expectRuns(everyMinute, 1, asked, time.Now().Add(-5*time.Second))
		w.stopAndVerify()
	})
}

// TestFailoverInLane checks that a run in a lane moves to the next owner when its process dies.
func TestFailoverInLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.rules.AllowRerunAfterKill = true
		w.lanes = map[string]string{"f1": "f-1", "f2": "f-1"}
		hourly := Every(time.Hour)
		for _, name := range []string{"b", "f1", "f2"} {
			w.start(name, map[string]sdk.Color{"b": sdk.Blue}[name], hourly, 1, WithFailover())
		}
		time.Sleep(time.Minute)
		w.setRunDuration(5 * time.Minute)
		from := time.Now()
		first := w.triggerJobInLane("f-1")[0]
		w.kill(w.processes[first])
		time.Sleep(2 * time.Minute)
		runs := w.startedRuns(from)
		if len(runs) != 2 || runs[1].ProcessLane != "f-1" || runs[1].Process == first || runs[1].Cause != string(Failover) {
			t.Fatalf("after its process died the item was begun as %+v", runs)
		}
		w.kill(w.processes[runs[1].Process])
		time.Sleep(2 * time.Minute)
		if runs = w.startedRuns(from); len(runs) != 3 || runs[2].Process != "b" || runs[2].Lane != "f-1" {
			t.Errorf("after the lane has nobody the item was begun as %+v", runs)
		}
		time.Sleep(5 * time.Minute)
		w.stopAndVerify()
	})
}

// TestJobThatExistsOnlyInLane covers a job that exists only in the new code of a lane. When the baseline gets
// the job later, its own definition applies, and the run in the lane does not count as a run of the
// schedule.
func TestJobThatExistsOnlyInLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.lanes = map[string]string{"f1": "f-1", "f2": "f-1"}
		w.start("f1", sdk.Neutral, everyMinute, 3)
		time.Sleep(10 * time.Minute)
		if n := len(w.log.Entries()); n > 0 {
			t.Errorf("%d entries though nobody has asked", n)
		}
		if got := w.triggerJobInLane("f-1"); len(got) != 3 {
			t.Errorf("run on %s", got)
		}
		from := time.Now()
		w.start("b", sdk.Blue, everyMinute, 4)
		time.Sleep(3 * time.Minute)
		w.expectRuns(everyMinute, 4, from, time.Now())
		if s := w.processes["f1"].job.Status(); s.State != Held || !strings.Contains(s.Reason, "the active job definition (4 items, every 1m0s)") {
			t.Errorf("with another number of items than the others the lane is %+v", s)
		}
		if got := w.triggerJobInLane("f-1"); len(got) != 0 {
			t.Errorf("items of another division run on %s", got)
		}
		joined := time.Now()
		w.start("f2", sdk.Neutral, Every(time.Hour), 4) // only the schedule differs
		time.Sleep(15 * time.Second)
		if made := w.startedRuns(joined); len(made) != 4 || made[0].Process != "f2" || made[0].Lane != "f-1" {
			t.Errorf("of the run that nobody could begin, %+v was made up for", made)
		}
		if got := fmt.Sprint(w.triggerJobInLane("f-1")); got != "[f2 f2 f2 f2]" {
			t.Errorf("run on %s", got)
		}
		w.stopAndVerify()
	})
}

func TestGateInLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.lanes = map[string]string{"f1": "f-1"}
		ran := ""
		run := func(ctx context.Context) error {
			ran += "/" + tracing.FromContext(ctx).Lane()
			return nil
		}
		client := w.client("f1", sdk.Neutral)
		synctest.Wait()
		closed, open := NewGate(tracing.New(client), "report"), NewGate(tracing.New(client), "probe", WithLanes())
		closed.Func(run)()
		if err := closed.Open(); !errors.Is(err, ErrClosed) || !strings.Contains(err.Error(), "is in lane f-1") || ran != "" {
			t.Errorf("in a lane the gate says %v, ran %q", err, ran)
		}
		open.Func(run)()
		if err := open.Open(); err != nil || ran != "/f-1" {
			t.Errorf("with WithLanes it says %v, ran %q", err, ran)
		}
		w.source.Put(catalog.Index, `{apiVersion: bluegreen/v1, revision: 3, channels: {shop: 1}, owners: {order: shop}, lanes: {f-1: {services: [order], closing: true}}}`)
		synctest.Wait()
		if err := open.Open(); !errors.Is(err, ErrClosed) || !strings.Contains(err.Error(), "closing") {
			t.Errorf("while the lane closes it says %v", err)
		}
		if _, err := New(tracing.New(client), "settle", everyMinute, 1, func(context.Context, Shard) error { return nil }, WithLanes()); err == nil {
			t.Error("a job takes WithLanes")
		}
		if err := client.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// TestScheduledRunsStayInBaseline checks that runs of the schedule are in no lane, even if their attributes
// match one.
func TestScheduledRunsStayInBaseline(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, w *testService) {
		time.Sleep(2 * time.Minute)
		for _, e := range w.log.Entries() {
			if e.Lane != "" {
				t.Errorf("a fire of the schedule is in lane %s", e.Lane)
			}
		}
	}, WithAttributes(func(Shard) sdk.Attributes {
		return func(name string) (string, bool) { return "t1", name == "tenant" }
	}))
}
