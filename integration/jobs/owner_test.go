package jobs_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// longerThanAnyTest is longer than any test. Such a run ends when its context ends.
const longerThanAnyTest = time.Hour

func withEndlessRuns(p *workerConfig) { p.Takes = longerThanAnyTest }

// testShardOwnerCrash kills a process while its shards run. They must run again at the next trigger
// time, after their leases have expired.
func testShardOwnerCrash(t *testing.T, n *testNetwork) {
	w := newTestService(t, workerConfig{Service: "dies", Address: n.addr, Items: 4, Takes: time.Second})
	lost := w.killShardOwner()
	w.awaitAllShardsStarted(w.requestManualRun())
	w.checkShardsReassigned(lost)
	w.stopAndRequireCleanLog()
}

// testShardOwnerCrashWithFailover is like testShardOwnerCrash, with failover: the shards must run
// again for the same trigger time.
func testShardOwnerCrashWithFailover(t *testing.T, n *testNetwork) {
	w := newTestService(t, workerConfig{Service: "fails-over", Address: n.addr, Items: 4, Takes: time.Second, Failover: true})
	w.logExpectations.AllowRerunAfterKill = true
	lost := w.killShardOwner()
	w.awaitLogCondition("the items are begun again", func(all []joblog.Entry) bool {
		return len(matchingRunStarts(all, func(e joblog.Entry) bool { return e.Cause == "failover" && e.TriggerTime.Equal(lost[0].TriggerTime) })) == len(lost)
	})
	w.checkShardsReassigned(lost)
	w.stopAndRequireCleanLog()
}

// killShardOwner starts the shards in two processes and kills one of them. It returns the runs of the
// killed process.
func (w *testService) killShardOwner() []joblog.Entry {
	w.t.Helper()
	w.startProcess("victim", sdk.Neutral, withEndlessRuns)
	w.startProcess("heir", sdk.Neutral)
	w.awaitProcessesReady()
	w.awaitAllShardsStarted(w.requestManualRun())
	w.killProcess("victim")
	lost := unfinishedRuns(w.logEntries(), matchProcess("victim"))
	if len(lost) != w.baseConfig.Items/2 {
		w.t.Fatalf("killed while it ran %d items, want half of %d", len(lost), w.baseConfig.Items)
	}
	return lost
}

// checkShardsReassigned logs how long the shards had no owner. This must be at least as long as the
// lost process could still have run them.
func (w *testService) checkShardsReassigned(lost []joblog.Entry) {
	w.t.Helper()
	all := w.logEntries()
	for _, was := range lost {
		heirs := matchingRunStarts(all, func(e joblog.Entry) bool { return e.Shard == was.Shard && e.Token > was.Token })
		if len(heirs) == 0 {
			w.t.Errorf("item %d was not taken over", was.Shard)
			continue
		}
		after := heirs[0].At.Sub(was.At)
		w.logf("item %d was taken over %.1f s after it was begun, for %s", was.Shard, after.Seconds(), heirs[0].Cause)
		if after < 45*time.Second {
			w.t.Errorf("item %d was taken over after %v, want 45 s at least", was.Shard, after)
		}
	}
}

// testShardOwnerSuspended suspends a process until its shard has a new owner. When the process
// continues, it runs for a moment at the same time as the new owner, which cannot be prevented. The
// token exists for this case. The log must therefore contain an overlap.
func testShardOwnerSuspended(t *testing.T, n *testNetwork) {
	w := newTestService(t, workerConfig{Service: "freezes", Address: n.addr, Items: 2, Takes: time.Second})
	w.startProcess("frozen", sdk.Neutral, withEndlessRuns)
	w.startProcess("heir", sdk.Neutral)
	w.awaitProcessesReady()
	w.awaitAllShardsStarted(w.requestManualRun())
	was := unfinishedRuns(w.logEntries(), matchProcess("frozen"))
	if len(was) != 1 {
		t.Fatalf("%d items run in the process, want one", len(was))
	}
	w.signalProcess("frozen", syscall.SIGSTOP)
	w.awaitAllShardsStarted(w.requestManualRun())
	w.checkShardsReassigned(was)
	woken := time.Now()
	w.signalProcess("frozen", syscall.SIGCONT)
	w.awaitLogCondition("the old run ends", func(all []joblog.Entry) bool {
		end, ended := findRunEnd(all, was[0])
		if ended {
			w.logf("the old run was over %v after the process went on", end.At.Sub(woken).Round(time.Millisecond))
			if !end.WasCanceled {
				t.Error("the old run has ended by itself, want it told to")
			}
		}
		return ended
	})
	if v := w.stopAndCheckLog(); v.DuplicateRuns != 1 || v.MissedRuns+v.DrainedStarts+v.StaleTokens > 0 {
		t.Errorf("want two at once for this item, and nothing else: %q", v.Problems)
	}
}

func (w *testService) signalProcess(name string, s syscall.Signal) {
	w.t.Helper()
	if err := w.processes[name].Signal(s); err != nil {
		w.t.Fatal(err)
	}
}

// testShardOwnerDisconnected disconnects a process during a run until its shard has a new owner. In
// this time, the colour of the process is drained. After the reconnect, the process must follow the
// new rules and not its old state.
func testShardOwnerDisconnected(t *testing.T, n *testNetwork) {
	w := newTestService(t, workerConfig{Service: "cut-off", Address: n.addr, Every: 5 * time.Second, Items: 2, Takes: time.Second})
	rules := rulestest.New(t, n.addr, w.baseConfig.rulesGroup())
	publish := func(blue sdk.Stage, share int) {
		rules.Publish(rulestest.Active(channelName, w.baseConfig.Service, sdk.PerColor[int]{Blue: share, Green: 1}, sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full}))
	}
	publish(sdk.Full, 1)
	w.startProcess("near", sdk.Green)
	w.awaitProcessesReady() // alone, the other process would keep both shards
	w.startProcess("far", sdk.Blue, withEndlessRuns, func(p *workerConfig) { p.Address = n.breakableAddr })
	w.awaitProcessesReady()
	var was []joblog.Entry
	w.awaitLogCondition("each has one item", func(all []joblog.Entry) bool {
		was = unfinishedRuns(all, matchProcess("far"))
		return len(was) == 1 && len(matchingRunStarts(all, matchProcess("near"))) > 0
	})
	cut := time.Now()
	if err := n.link.Blackhole(); err != nil {
		t.Fatal(err)
	}
	w.awaitLogCondition("the run is told to stop", func(all []joblog.Entry) bool {
		end, ended := findRunEnd(all, was[0])
		if ended {
			w.logf("the run was told to stop %.1f s after the cut", end.At.Sub(cut).Seconds())
		}
		return ended
	})
	publish(sdk.Out, 0)
	w.awaitLogCondition("the item is taken over", func(all []joblog.Entry) bool {
		return len(matchingRunStarts(all, func(e joblog.Entry) bool { return e.Shard == was[0].Shard && e.Process == "near" && e.At.After(cut) })) > 0
	})
	w.checkShardsReassigned(was)
	w.logExpectations.DrainedSpans = []joblog.Span{{Color: sdk.Blue.String(), From: time.Now()}}
	if err := n.link.Resume(); err != nil {
		t.Fatal(err)
	}
	w.awaitBlueReportsDrained(rulestest.Open(t, n.addr, w.baseConfig.rulesGroup()))
	next := w.nextTriggerTime(0)
	w.awaitAllShardsStarted(next, next.Add(w.baseConfig.Every))
	w.stopAndRequireCleanLog()
}
