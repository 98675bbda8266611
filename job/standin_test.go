package job

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestColourWithTrafficRunsJobsOfDeadColour(t *testing.T) {
	withCluster(t, 4, func(t *testing.T, w *testService) {
		w.publishStages(sdk.Consuming, sdk.Full)
		from := time.Now()
		time.Sleep(5 * time.Minute)
		if n := len(w.startedRuns(from, sdk.Blue)); n > 0 {
			t.Errorf("blue has started %d runs next to green", n)
		}
		w.kill(w.processes["g1"])
		w.kill(w.processes["g2"])
		time.Sleep(2 * time.Minute)
		from = time.Now()
		time.Sleep(5 * time.Minute)
		w.expectRuns(everyMinute, 4, from, time.Now().Add(-5*time.Second))

		w.start("g3", sdk.Green, everyMinute, 4)
		time.Sleep(15 * time.Second)
		back := time.Now()
		time.Sleep(5 * time.Minute)
		w.expectRuns(everyMinute, 4, from, time.Now().Add(-5*time.Second))
		if n := len(w.startedRuns(back, sdk.Blue)); n > 0 {
			t.Errorf("blue has started %d runs after the return of green", n)
		}
	})
}

func TestNewJobWaitsForStageFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestService(t)
		w.publishStages(sdk.Consuming, sdk.Full)
		w.start("b1", sdk.Blue, everyMinute, 1)
		time.Sleep(10 * time.Minute)
		if v := w.stopAndVerify(); v.Starts > 0 {
			t.Errorf("%d runs, want none", v.Starts)
		}
	})
}
