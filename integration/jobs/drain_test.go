package jobs_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// channelName is the channel of a service in a release.
const channelName = "shop"

// testDrainDuringRuns closes blue while its shards run, restarts one of its processes in the
// meantime, and opens blue again. It uses the real control, whose certificate shows when blue is
// drained.
func testDrainDuringRuns(t *testing.T, n *testNetwork) {
	w := newTestService(t, workerConfig{Service: "drained", Address: n.addr, Every: 15 * time.Second, Items: 8, Takes: 10 * time.Second})
	operator := store.New(rulestest.Open(t, n.addr, w.baseConfig.rulesGroup()), store.WithAuthor("test"), store.WithPoll(250*time.Millisecond),
		store.WithReplicas(map[string]int{w.baseConfig.Service: 2}), store.WithSettle(time.Second), store.WithQuiet(2*time.Second), store.WithTimeout(leaseWaitTimeout))
	w.awaitLogCondition("the operator reaches Nacos", func([]joblog.Entry) bool {
		_, err := operator.Index(t.Context())
		return err == nil
	})
	must := func(_ store.Doc, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(operator.Create(t.Context(), channelName, []string{w.baseConfig.Service}))
	for _, name := range []string{"blue 1", "blue 2"} {
		w.startProcess(name, sdk.Blue)
	}
	for _, name := range []string{"green 1", "green 2"} {
		w.startProcess(name, sdk.Green)
	}
	w.awaitProcessesReady()
	if err := operator.SetJitter(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	must(operator.Activate(t.Context(), channelName, sdk.Release{ID: "r1", Stable: sdk.Green}))

	first := w.nextTriggerTime(0)
	w.awaitAllShardsStarted(first)
	if got := matchingRunStarts(w.logEntries(), func(e joblog.Entry) bool { return isBlueEntry(e) && e.TriggerTime.Equal(first) }); len(got) != w.baseConfig.Items/2 {
		t.Errorf("blue has begun %d items, want half of %d", len(got), w.baseConfig.Items)
	}
	w.closeBlueAndCheckReports(operator)

	w.stopProcesses("blue 1")
	w.startProcess("blue 3", sdk.Blue) // starts drained
	w.awaitProcessesReady()
	w.awaitAllShardsStarted(w.nextTriggerTime(0))

	w.logExpectations.DrainedSpans[0].To = time.Now()
	must(operator.Open(t.Context(), channelName, sdk.Blue))
	must(operator.Share(t.Context(), channelName, sdk.PerColor[int]{Blue: 1, Green: 1}))
	must(operator.Promote(t.Context(), channelName, sdk.Blue))
	opened := w.nextTriggerTime(0)
	w.awaitAllShardsStarted(opened)
	if got := matchingRunStarts(w.logEntries(), func(e joblog.Entry) bool { return isBlueEntry(e) && e.TriggerTime.Equal(opened) }); len(got) != w.baseConfig.Items/2 {
		t.Errorf("blue is let in again and has begun %d items, want half of %d", len(got), w.baseConfig.Items)
	}
	w.stopAndRequireCleanLog()
}

func isBlueEntry(e joblog.Entry) bool { return e.Color == sdk.Blue.String() }

// closeBlueAndCheckReports closes blue. Until control issues the certificate, no process may report
// that it is drained while one of its shards runs.
func (w *testService) closeBlueAndCheckReports(operator *store.Store) {
	w.t.Helper()
	from := time.Now()
	done := make(chan error, 1)
	go func() {
		_, err := operator.Close(w.t.Context(), channelName, sdk.Blue)
		done <- err
	}()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	said := map[string]int{}
	for {
		select {
		case err := <-done:
			if err != nil {
				w.t.Fatal(err)
			}
			w.logExpectations.DrainedSpans = []joblog.Span{{Color: sdk.Blue.String(), From: time.Now()}}
			if left := unfinishedRuns(w.logEntries(), isBlueEntry); len(left) > 0 {
				w.t.Errorf("certified while it runs %v", left)
			}
			w.logf("blue was certified %.1f s after the close began; its processes said %v", time.Since(from).Seconds(), said)
			if said["draining"] == 0 || said["drained"] == 0 {
				w.t.Error("want to hear of draining and drained")
			}
			return
		case <-tick.C:
			w.countBlueJobStates(operator, said)
		}
	}
}

// countBlueJobStates counts the states that the processes of blue report for the job.
func (w *testService) countBlueJobStates(operator *store.Store, said map[string]int) {
	w.t.Helper()
	reports, err := operator.Agents(w.t.Context())
	if err != nil {
		return
	}
	all := w.logEntries() // read after the reports, because a process logs the end of a run before it reports it
	for _, r := range reports {
		of, _ := r.Of(channelName)
		for _, work := range of.Work {
			if r.Identity.Color != sdk.Blue {
				continue
			}
			said[work.State]++
			name := w.processNameByPID(r.Identity.PID)
			if left := unfinishedRuns(all, matchProcess(name)); work.Quiet() && len(left) > 0 {
				w.t.Errorf("%s says %q while it runs %v", name, work.State, left)
			}
		}
	}
}

func (w *testService) processNameByPID(pid int) string {
	for name, p := range w.processes {
		if p.PID() == pid {
			return name
		}
	}
	return ""
}
