package job

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestClaimWithLostResponseStillRuns checks a claim that was written although its publisher got no answer. If
// the shard then moves to another process, that process must run it.
func TestClaimWithLostResponseStillRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.start("b1", sdk.Blue, everyMinute, 8)
		w.start("g1", sdk.Green, everyMinute, 8)
		time.Sleep(30 * time.Second)
		from := time.Now()
		for i := range 10 {
			name, stages := "b1", [2]sdk.Stage{sdk.Registered, sdk.Full}
			if i%2 == 0 {
				name, stages = "g1", [2]sdk.Stage{sdk.Full, sdk.Registered}
			}
			w.processes[name].setLossRate(1)
			time.Sleep(time.Until(everyMinute.Next(time.Now())) + time.Millisecond)
			w.publishStages(stages[0], stages[1])
			w.processes[name].setLossRate(0)
			time.Sleep(20 * time.Second)
			if n := len(w.startedRuns(time.Now().Add(-time.Minute))); n != 8 {
				t.Errorf("%d of 8 items were begun within 20 s", n)
			}
			w.publishStages(sdk.Full, sdk.Full)
			time.Sleep(10 * time.Second)
		}
		w.expectRuns(everyMinute, 8, from, time.Now())
		w.stopAndVerify()
	})
}

// TestStaleReadOfOwnClaim covers reads that return a version from before the process's own claim, at the
// moment when the end of a run could not be written. The shard must neither run again nor stay
// claimed.
func TestStaleReadOfOwnClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.setRunDuration(0)
		p := w.start("b1", sdk.Blue, everyMinute, 4)
		time.Sleep(30 * time.Second)
		from := time.Now()
		p.setMaxDelay(10 * time.Millisecond)
		p.mu.Lock()
		p.readLag = 3 * time.Second
		p.mu.Unlock()
		for range soak.Pick(15, 60) {
			time.Sleep(time.Until(everyMinute.Next(time.Now())))
			p.setLossRate(0.5)
			time.Sleep(100 * time.Millisecond)
			p.setLossRate(0)
			w.publishStages(sdk.Registered, sdk.Full) // so that no later attempt repairs the claim
			time.Sleep(20 * time.Second)
			for i := range 4 {
				text, _ := w.sharedCoordinator.Load(t.Context(), ItemDataID("order", "settle", i))
				if c, err := parseClaim(text); err != nil || c.Running {
					t.Errorf("20 s after the run, the claim of shard %d is %+v, %v", i, c, err)
				}
			}
			w.publishStages(sdk.Full, sdk.Full)
			time.Sleep(10 * time.Second)
		}
		w.expectRuns(everyMinute, 4, from, time.Now())
		w.stopAndVerify()
	})
}

// TestUnreadableClaimRepeatsNoRun checks that an unreadable claim does not cause a second run,
// because no process knows which runs were started under it.
func TestUnreadableClaimRepeatsNoRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		hourly := Every(time.Hour)
		b1 := w.start("b1", sdk.Blue, hourly, 1)
		time.Sleep(time.Hour + 30*time.Second)
		id := ItemDataID("order", "settle", 0)
		text, _ := w.sharedCoordinator.Load(t.Context(), id)
		if err := w.sharedCoordinator.Publish(t.Context(), id, "token: who knows", text); err != nil {
			t.Fatal(err)
		}
		w.stop(b1)
		w.start("b2", sdk.Blue, hourly, 1, WithFailover())
		from := time.Now()
		time.Sleep(3 * time.Hour)
		w.expectRuns(hourly, 1, from, time.Now())
		w.stopAndVerify()
	})
}

// TestRunRequestedByFasterClock requests a run with a clock that is ahead of that of the process.
func TestRunRequestedByFasterClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.start("b1", sdk.Blue, Every(time.Hour), 1, WithClock(func() time.Time { return time.Now().Add(-3 * time.Second) }))
		time.Sleep(30 * time.Minute)
		asked := time.Now()
		if err := NewAdmin(w.sharedCoordinator, "order").Run(t.Context(), "settle", NoteOf("ann", "")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(4 * time.Second)
		if n := len(w.startedRuns(asked)); n != 1 {
			t.Errorf("%d runs within 4 s", n)
		}
		w.stopAndVerify()
	})
}
