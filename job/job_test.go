package job

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// withCluster runs a test in fake time, with two blue and two green processes whose job runs each
// minute. At the end it checks the log of all runs.
func withCluster(t *testing.T, items int, f func(t *testing.T, w *testService), opts ...Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		for _, p := range []struct {
			name  string
			color sdk.Color
		}{{"b1", sdk.Blue}, {"b2", sdk.Blue}, {"g1", sdk.Green}, {"g2", sdk.Green}} {
			w.start(p.name, p.color, everyMinute, items, opts...)
		}
		time.Sleep(30 * time.Second)
		f(t, w)
		if v := w.stopAndVerify(); v.Starts == 0 {
			t.Error("nothing ran")
		}
	})
}

var everyMinute = Every(time.Minute)

// startedRuns returns the runs that were started since a time. If a colour is given, it returns only
// those of that colour.
func (w *testService) startedRuns(since time.Time, of ...sdk.Color) (all []joblog.Entry) {
	for _, e := range w.log.Entries() {
		if !e.IsEnd && !e.At.Before(since) && (len(of) == 0 || e.Color == of[0].String()) {
			all = append(all, e)
		}
	}
	return all
}

func TestEachTriggerTimeRunsOnce(t *testing.T) {
	withCluster(t, 8, func(t *testing.T, w *testService) {
		from := time.Now()
		time.Sleep(30 * time.Minute)
		w.expectRuns(everyMinute, 8, from, time.Now().Add(-5*time.Second))
		runs, writes := len(w.startedRuns(from)), w.countWrites()
		if runs != 8*30 {
			t.Errorf("%d runs", runs)
		}
		if writes > 2*runs+len(w.processes) { // the agreement was also written while processes joined
			t.Errorf("%d documents written for %d runs, want two for each", writes, runs)
		}
	})
}

func TestDrain(t *testing.T) {
	withCluster(t, 8, func(t *testing.T, w *testService) {
		w.setRunDuration(90 * time.Second)
		from := time.Now()
		time.Sleep(time.Minute) // until all shards are running
		w.publishStages(sdk.Registered, sdk.Full)
		blue := w.processes["b1"]
		if s := blue.job.Status(); s.State != Draining || s.Running == 0 {
			t.Errorf("while its items run, blue is %+v", s)
		}
		work := jobPart{blue.job}.Work(blue.client.Rules().Channel("shop"))[0]
		if !work.Drained || work.Running == 0 || work.Revision != 2 {
			t.Errorf("while its items run, blue reports %+v", work)
		}
		w.rules.DrainedSpans = []joblog.Span{{Color: "blue", From: time.Now()}}
		time.Sleep(65 * time.Second)
		if s := blue.job.Status(); s.State != Drained || !strings.Contains(s.Reason, "revision 2") {
			t.Errorf("when they are over, blue is %+v", s)
		}
		if work := (jobPart{blue.job}).Work(blue.client.Rules().Channel("shop"))[0]; !work.Quiet() {
			t.Errorf("when they are over, blue reports %+v", work)
		}
		w.stop(blue)
		w.start("b3", sdk.Blue, everyMinute, 8) // starts while its colour is drained
		time.Sleep(10 * time.Minute)
		w.rules.DrainedSpans[0].To = time.Now()
		w.publishStages(sdk.Full, sdk.Full)
		back := time.Now()
		time.Sleep(5 * time.Minute)
		if len(w.startedRuns(back, sdk.Blue)) == 0 {
			t.Error("blue runs nothing after it was let in again")
		}
		w.setRunDuration(0)
		time.Sleep(2 * time.Minute)
		w.expectRuns(everyMinute, 8, from, from.Add(time.Minute))
	})
}

func TestStageConsumingRunsNoJobs(t *testing.T) {
	withCluster(t, 8, func(t *testing.T, w *testService) {
		w.publishStages(sdk.Consuming, sdk.Full)
		from := time.Now()
		time.Sleep(10 * time.Minute)
		if n := len(w.startedRuns(from, sdk.Blue)); n > 0 {
			t.Errorf("blue, which is not promoted, ran %d items", n)
		}
		w.expectRuns(everyMinute, 8, from, time.Now().Add(-5*time.Second))
	})
}

// TestDrainAtTriggerTime checks that a drain at the moment of a trigger time loses no run.
func TestDrainAtTriggerTime(t *testing.T) {
	for _, off := range []time.Duration{-time.Millisecond, 0, time.Millisecond, 50 * time.Millisecond, 300 * time.Millisecond} {
		withCluster(t, 16, func(_ *testing.T, w *testService) {
			for _, p := range w.processes {
				p.setMaxDelay(200 * time.Millisecond)
			}
			from := time.Now()
			for i := range soak.Pick(6, 20) {
				time.Sleep(time.Until(everyMinute.Next(time.Now())) + off)
				if i%2 == 0 {
					w.publishStages(sdk.Registered, sdk.Full)
				} else {
					w.publishStages(sdk.Full, sdk.Registered)
				}
				time.Sleep(time.Second)
			}
			time.Sleep(time.Minute)
			w.expectRuns(everyMinute, 16, from, time.Now().Add(-30*time.Second))
		})
	}
}

func TestShardsMoveWhenProcessStops(t *testing.T) {
	withCluster(t, 8, func(_ *testing.T, w *testService) {
		from := time.Now()
		for i := range 10 {
			time.Sleep(time.Until(everyMinute.Next(time.Now())) - time.Duration(i)*time.Millisecond)
			name := []string{"b1", "g1"}[i%2]
			w.stop(w.processes[name])
			time.Sleep(10 * time.Second)
			w.start(name, []sdk.Color{sdk.Blue, sdk.Green}[i%2], everyMinute, 8)
		}
		time.Sleep(time.Minute)
		w.expectRuns(everyMinute, 8, from, time.Now().Add(-30*time.Second))
	})
}

func TestShardsMoveWhenProcessIsKilled(t *testing.T) {
	for _, tt := range []struct {
		name string
		opts []Option
		want int // number of starts for the trigger time
	}{{"next fire", nil, 8}, {"failover", []Option{WithFailover()}, 10}} {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, 8, func(t *testing.T, w *testService) {
				w.rules.AllowRerunAfterKill = len(tt.opts) > 0
				w.setRunDuration(20 * time.Second)
				from := time.Now()
				time.Sleep(35 * time.Second)
				w.kill(w.processes["b1"])
				time.Sleep(55 * time.Second)
				fire := everyMinute.Next(from)
				starts := slices.DeleteFunc(w.startedRuns(from), func(e joblog.Entry) bool { return !e.TriggerTime.Equal(fire) })
				if len(starts) != tt.want {
					t.Errorf("%d starts for the fire in which a process died, want %d", len(starts), tt.want)
				}
				time.Sleep(4 * time.Minute)
				w.expectRuns(everyMinute, 8, from, time.Now().Add(-30*time.Second))
			}, tt.opts...)
		})
	}
}

// TestRunIsCancelledWithoutRenewal checks a process that cannot renew its claims. It stops its runs before other processes
// take the shards over, and continues when the coordinator is reachable again.
func TestRunIsCancelledWithoutRenewal(t *testing.T) {
	withCluster(t, 8, func(t *testing.T, w *testService) {
		w.setRunDuration(50 * time.Minute)
		time.Sleep(40 * time.Second)
		lost := w.processes["b1"]
		cut := time.Now()
		lost.setDisconnected(true)
		lost.removeFromMemberList()
		time.Sleep(leaseTimeout + time.Second)
		stopped := 0
		for _, e := range w.log.Entries() {
			if e.Process == "b1" && e.WasCanceled && e.At.Sub(cut) <= leaseTimeout {
				stopped++
			}
		}
		if stopped != 2 {
			t.Errorf("%d items were stopped in time, want 2", stopped)
		}
		time.Sleep(2 * time.Minute)
		if s := lost.job.Status(); s.State != Fenced {
			t.Errorf("without a coordinator the process is %+v", s)
		}
		lost.setDisconnected(false)
		w.setRunDuration(time.Second)
		time.Sleep(2 * time.Minute)
		if s := lost.job.Status(); s.State != Active {
			t.Errorf("with a coordinator again the process is %+v", s)
		}
	}, WithTimeout(4*time.Minute))
}

func TestPausedJobAndManualRun(t *testing.T) {
	withCluster(t, 4, func(t *testing.T, w *testService) {
		admin := NewAdmin(w.sharedCoordinator, "order")
		if err := admin.Hold(t.Context(), "settle", NoteOf("ann", "month's end")); err != nil {
			t.Fatal(err)
		}
		from := time.Now()
		time.Sleep(5 * time.Minute)
		if n := len(w.startedRuns(from)); n > 0 {
			t.Errorf("%d starts on hold", n)
		}
		if s := w.processes["b1"].job.Status(); s.State != Held || !strings.Contains(s.Reason, "ann") {
			t.Errorf("on hold the job is %+v", s)
		}
		if err := admin.Release(t.Context(), "settle"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if made := w.startedRuns(from); len(made) != 4 || made[0].Cause != string(Misfire) {
			t.Errorf("after the hold %+v was made up for, want the newest fire", made)
		}
		time.Sleep(10 * time.Second)
		asked := time.Now()
		if err := admin.Run(t.Context(), "settle", NoteOf("ann", "")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		if made := w.startedRuns(asked); len(made) != 4 || made[0].Cause != string(Manual) || !made[0].TriggerTime.Equal(asked) {
			t.Errorf("asked for a run, %+v was begun", made)
		}
		o, err := admin.Job(t.Context(), "settle")
		if err != nil || len(o.Members) != 4 || len(o.Items) != 4 || o.Items[3].Owner == "" || !o.Items[3].Claim.Fire.Equal(asked) {
			t.Errorf("the job is %+v, %v", o, err)
		}
		if err := admin.Run(t.Context(), "other", Note{}); !errors.Is(err, ErrNoJob) {
			t.Errorf("run of an unknown job: %v", err)
		}
	})
}

func TestLongRuns(t *testing.T) {
	for _, tt := range []struct {
		name string
		opts []Option
		want time.Duration // time between two starts
	}{{"misfire", nil, 90 * time.Second}, {"without", []Option{WithoutMisfire()}, 2 * time.Minute}} {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, 1, func(t *testing.T, w *testService) {
				w.setRunDuration(90 * time.Second)
				time.Sleep(10 * time.Minute)
				starts := w.startedRuns(time.Time{})
				for i := 1; i < len(starts); i++ {
					if got := starts[i].At.Sub(starts[i-1].At).Round(time.Second); got != tt.want {
						t.Errorf("start %d is %v after the one before, want %v", i, got, tt.want)
					}
				}
			}, tt.opts...)
		})
	}
}

// TestNewDefinitionAppliesAfterDrain checks that new code with another number of shards starts to run the job only
// when the old code is drained.
func TestNewDefinitionAppliesAfterDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.start("g1", sdk.Green, everyMinute, 4)
		time.Sleep(30 * time.Second)
		w.start("b1", sdk.Blue, everyMinute, 6)
		from := time.Now()
		time.Sleep(5 * time.Minute)
		if n := len(w.startedRuns(from, sdk.Blue)); n > 0 {
			t.Errorf("blue, with another definition, ran %d items", n)
		}
		if s := w.processes["b1"].job.Status(); s.State != Held || !strings.Contains(s.Reason, "4 items") {
			t.Errorf("blue is %+v", s)
		}
		w.expectRuns(everyMinute, 4, from, time.Now())
		if v := joblog.Check(w.log.Entries(), w.rules); !v.OK() {
			t.Errorf("before the switch: %q", v.Problems)
		}
		w.publishStages(sdk.Full, sdk.Registered)
		switched := time.Now()
		time.Sleep(5 * time.Minute)
		w.expectRuns(everyMinute, 6, switched, time.Now())
		w.stopAndVerify()
	})
}

func TestEditedClaim(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, w *testService) {
		time.Sleep(40 * time.Second)
		id := ItemDataID("order", "settle", 0)
		text, _ := w.sharedCoordinator.Load(t.Context(), id)
		if err := w.sharedCoordinator.Publish(t.Context(), id, "token: who knows", text); err != nil {
			t.Fatal(err)
		}
		from := time.Now()
		time.Sleep(5 * time.Minute)
		w.expectRuns(everyMinute, 2, from.Add(time.Minute), time.Now().Add(-time.Second)) // one run may be late or missing
	})
}

func TestBadArguments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		p := w.start("b1", sdk.Blue, everyMinute, 1)
		run := func(context.Context, Shard) error { return nil }
		for _, tt := range []struct {
			name     string
			schedule Schedule
			items    int
			run      Func
			opts     []Option
			want     []string
		}{
			{"", Schedule{}, 0, nil, nil, []string{`name ""`, "the schedule is missing", "number of shards 0", "function is nil"}},
			{"a", Cron("61 * * * *"), 1, run, nil, []string{`"61 * * * *"`}},
			{"a", Cron("0 0 30 2 *"), 1, run, nil, []string{"never triggers"}},
			{"a", Cron("@every 5s"), 1, run, nil, []string{"job.Every"}},
			{"a", Every(time.Millisecond), 1, run, nil, []string{"whole number of seconds"}},
			{"a", everyMinute, 1_000_000, run, nil, []string{"number of shards 1000000: want 1 to 1024"}},
			{"a", everyMinute, 1, run, []Option{WithParameters("x", "y"), WithTimeout(-1)}, []string{"too many parameters: 2 for 1 shards", "timeout"}},
		} {
			_, err := New(p.job.gate.tracer, tt.name, tt.schedule, tt.items, tt.run, tt.opts...)
			if err == nil {
				t.Errorf("%q: no error", tt.want)
				continue
			}
			for _, want := range tt.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("error %q does not say %q", err, want)
				}
			}
		}
		w.stop(p)
	})
}

func TestPanicIsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		p := w.start("b1", sdk.Blue, everyMinute, 1)
		j, err := New(p.job.gate.tracer, "odd", everyMinute, 2, func(_ context.Context, it Shard) error {
			if it.Number == 0 {
				panic("odd")
			}
			return errors.New("no")
		})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(3*time.Minute + time.Second)
		if c := j.Status().Counts; c.Failed != 6 || c.Done != 0 {
			t.Errorf("counted %+v", c)
		}
		w.stop(p)
	})
}

// TestManualRunBetweenTriggerTimes checks that a requested run starts long after the last trigger time, too.
func TestManualRunBetweenTriggerTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.start("b1", sdk.Blue, Cron("CRON_TZ=UTC 0 2 * * *"), 2)
		time.Sleep(30 * time.Hour)
		asked := time.Now()
		if err := NewAdmin(w.sharedCoordinator, "order").Run(t.Context(), "settle", NoteOf("ann", "")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if made := w.startedRuns(asked); len(made) != 2 {
			t.Errorf("%+v was begun", made)
		}
		w.stopAndVerify()
	})
}

// slowCoordinator is a coordinator whose answer to the first renewal of a claim is processed late, as in a
// process that was frozen. All further renewals fail.
type slowCoordinator struct {
	*faultyConn

	delay            time.Duration
	renewalStartedAt time.Time // start of that renewal
}

func (s *slowCoordinator) Publish(ctx context.Context, id, content, old string) error {
	switch c, err := parseClaim(content); {
	case err != nil || c.Beat == 0 || !c.Running:
	case s.renewalStartedAt.IsZero():
		s.renewalStartedAt = time.Now()
		err := s.fakeCoordinator.Publish(ctx, id, content, old)
		time.Sleep(s.delay)
		return err
	default:
		return errDisconnected
	}
	return s.faultyConn.Publish(ctx, id, content, old)
}

// TestRunStopsInTimeAfterSlowRenewal covers a renewal that takes longer than the interval between two
// renewals. The next one follows immediately. If that fails, the run must still stop in time.
func TestRunStopsInTimeAfterSlowRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.setRunDuration(5 * time.Minute)
		s := &slowCoordinator{faultyConn: &faultyConn{fakeCoordinator: w.sharedCoordinator}, delay: renewInterval + time.Second}
		w.start("b1", sdk.Blue, everyMinute, 1, WithCoordinator(s), WithTimeout(10*time.Minute))
		time.Sleep(2 * time.Minute)
		i := slices.IndexFunc(w.log.Entries(), func(e joblog.Entry) bool { return e.WasCanceled })
		if i < 0 {
			t.Fatal("the item was not told to stop")
		}
		if after := w.log.Entries()[i].At.Sub(s.renewalStartedAt); after > leaseTimeout {
			t.Errorf("told to stop %v after the last good renewal began, want %v at most", after, leaseTimeout)
		}
		w.stopAndVerify()
	})
}

// TestDrainLimit checks that the contexts of runs on a drained colour end after the limit, and that
// the job is overdue until the runs return.
func TestDrainLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.setRunDuration(time.Hour)
		w.stopDelay.Store(int64(2 * time.Minute))
		blue := w.start("b1", sdk.Blue, everyMinute, 2, WithDrainLimit(5*time.Minute))
		time.Sleep(90 * time.Second)
		w.publishStages(sdk.Registered, sdk.Full)
		for _, then := range []struct {
			after time.Duration
			want  State
		}{{4 * time.Minute, Draining}, {90 * time.Second, Overdue}, {2 * time.Minute, Drained}} {
			time.Sleep(then.after)
			if s := blue.job.Status(); s.State != then.want {
				t.Errorf("%v later the job is %+v, want %s", then.after, s, then.want)
			}
		}
		stopped := 0
		for _, e := range w.log.Entries() {
			if e.IsEnd && e.WasCanceled {
				stopped++
			}
		}
		if stopped != 2 {
			t.Errorf("%d items were told to end, want 2", stopped)
		}
		w.stopAndVerify()
	})
}

// TestStartingDeadline checks that a delayed run is dropped if it could start only after its
// deadline.
func TestStartingDeadline(t *testing.T) {
	for _, tt := range []struct {
		deadline time.Duration
		want     int
	}{{20 * time.Second, 0}, {40 * time.Second, 2}} {
		withCluster(t, 2, func(t *testing.T, w *testService) {
			time.Sleep(time.Minute)
			admin := NewAdmin(w.sharedCoordinator, "order")
			if err := admin.Hold(t.Context(), "settle", NoteOf("ann", "")); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(5*time.Minute + 30*time.Second)))
			from := time.Now()
			if err := admin.Release(t.Context(), "settle"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Second)
			if made := w.startedRuns(from); len(made) != tt.want {
				t.Errorf("30 s late, with a limit of %v: %+v were begun, want %d", tt.deadline, made, tt.want)
			}
		}, WithStartingDeadline(tt.deadline))
	}
}

// TestRestartsOfBothColours checks that each trigger time has one run while a release drains both
// colours in turn and restarts their processes.
func TestRestartsOfBothColours(t *testing.T) {
	withCluster(t, 4, func(_ *testing.T, w *testService) {
		from := time.Now()
		restart := func(color sdk.Color, names ...string) {
			for _, name := range names {
				w.stop(w.processes[name])
				time.Sleep(20 * time.Second)
				w.start(name+"-new", color, everyMinute, 4)
				time.Sleep(40 * time.Second)
			}
		}
		w.publishStages(sdk.Registered, sdk.Full)
		restart(sdk.Blue, "b1", "b2")
		w.publishStages(sdk.Full, sdk.Full)
		time.Sleep(90 * time.Second)
		w.publishStages(sdk.Full, sdk.Registered)
		restart(sdk.Green, "g1", "g2")
		w.publishStages(sdk.Full, sdk.Full)
		time.Sleep(3 * time.Minute)
		w.expectRuns(everyMinute, 4, from, time.Now().Add(-30*time.Second))
	})
}

func TestShardsOfABarredProcessMoveToTheOthers(t *testing.T) {
	withCluster(t, 10, func(t *testing.T, w *testService) {
		w.start("n1", sdk.Neutral, everyMinute, 10)
		for _, isBarred := range []bool{false, true, false} {
			ch := w.channel(sdk.Out, sdk.Full)
			if isBarred {
				ch.Bar(sdk.Identity{Service: "order"})
			}
			doc, err := ch.Document()
			if err != nil {
				t.Fatal(err)
			}
			w.source.Put(sdk.ChannelDataID("shop"), doc)
			from := time.Now()
			time.Sleep(2 * time.Minute)
			all, green := len(w.startedRuns(from)), len(w.startedRuns(from, sdk.Green))
			if all != 20 || isBarred != (green == all) {
				t.Errorf("barred: %t; green has %d of %d runs, want 20 runs, and all on green only next to a barred process", isBarred, green, all)
			}
		}
	})
}
