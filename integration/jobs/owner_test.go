package jobs_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// forever is longer than any test. Such a run ends when its context ends.
const forever = time.Hour

func runsForever(p *program) { p.Takes = forever }

// ownerDies kills a process while its shards run. They must run again at the next trigger time,
// after their leases have expired.
func ownerDies(t *testing.T, n *network) {
	w := newTestService(t, program{Service: "dies", Address: n.addr, Items: 4, Takes: time.Second})
	lost := w.losesOwner()
	w.begun(w.ask())
	w.takenOver(lost)
	w.fine()
}

// ownerDiesFailover is like ownerDies, with failover: the shards must run again for the same
// trigger time.
func ownerDiesFailover(t *testing.T, n *network) {
	w := newTestService(t, program{Service: "fails-over", Address: n.addr, Items: 4, Takes: time.Second, Failover: true})
	w.rules.Again = true
	lost := w.losesOwner()
	w.eventually("the items are begun again", func(all []joblog.Entry) bool {
		return len(starts(all, func(e joblog.Entry) bool { return e.Cause == "failover" && e.Fire.Equal(lost[0].Fire) })) == len(lost)
	})
	w.takenOver(lost)
	w.fine()
}

// losesOwner starts the shards in two processes and kills one of them. It returns the runs of the
// killed process.
func (w *testService) losesOwner() []joblog.Entry {
	w.t.Helper()
	w.start("victim", sdk.Neutral, runsForever)
	w.start("heir", sdk.Neutral)
	w.ready()
	w.begun(w.ask())
	w.kill("victim")
	lost := running(w.entries(), by("victim"))
	if len(lost) != w.base.Items/2 {
		w.t.Fatalf("killed while it ran %d items, want half of %d", len(lost), w.base.Items)
	}
	return lost
}

// takenOver logs how long the shards had no owner. This must be at least as long as the lost
// process could still have run them.
func (w *testService) takenOver(lost []joblog.Entry) {
	w.t.Helper()
	all := w.entries()
	for _, was := range lost {
		heirs := starts(all, func(e joblog.Entry) bool { return e.Item == was.Item && e.Token > was.Token })
		if len(heirs) == 0 {
			w.t.Errorf("item %d was not taken over", was.Item)
			continue
		}
		after := heirs[0].At.Sub(was.At)
		w.logf("item %d was taken over %.1f s after it was begun, for %s", was.Item, after.Seconds(), heirs[0].Cause)
		if after < 45*time.Second {
			w.t.Errorf("item %d was taken over after %v, want 45 s at least", was.Item, after)
		}
	}
}

// ownerFreezes suspends a process until its shard has a new owner. When the process continues, it
// runs for a moment at the same time as the new owner, which cannot be prevented. The token exists
// for this case. The log must therefore contain an overlap.
func ownerFreezes(t *testing.T, n *network) {
	w := newTestService(t, program{Service: "freezes", Address: n.addr, Items: 2, Takes: time.Second})
	w.start("frozen", sdk.Neutral, runsForever)
	w.start("heir", sdk.Neutral)
	w.ready()
	w.begun(w.ask())
	was := running(w.entries(), by("frozen"))
	if len(was) != 1 {
		t.Fatalf("%d items run in the process, want one", len(was))
	}
	w.signal("frozen", syscall.SIGSTOP)
	w.begun(w.ask())
	w.takenOver(was)
	woken := time.Now()
	w.signal("frozen", syscall.SIGCONT)
	w.eventually("the old run ends", func(all []joblog.Entry) bool {
		end, ended := endOf(all, was[0])
		if ended {
			w.logf("the old run was over %v after the process went on", end.At.Sub(woken).Round(time.Millisecond))
			if !end.Stopped {
				t.Error("the old run has ended by itself, want it told to")
			}
		}
		return ended
	})
	if v := w.end(); v.Doubles != 1 || v.Misses+v.Drained+v.Tokens > 0 {
		t.Errorf("want two at once for this item, and nothing else: %q", v.Problems)
	}
}

func (w *testService) signal(name string, s syscall.Signal) {
	w.t.Helper()
	if err := w.processes[name].Signal(s); err != nil {
		w.t.Fatal(err)
	}
}

// ownerCutOff disconnects a process during a run until its shard has a new owner. In this time, the
// colour of the process is drained. After the reconnect, the process must follow the new rules and
// not its old state.
func ownerCutOff(t *testing.T, n *network) {
	w := newTestService(t, program{Service: "cut-off", Address: n.addr, Every: 5 * time.Second, Items: 2, Takes: time.Second})
	rules := rulestest.New(t, n.addr, w.base.group())
	publish := func(blue sdk.Stage, share int) {
		rules.Publish(rulestest.Active(channel, w.base.Service, sdk.PerColor[int]{Blue: share, Green: 1}, sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full}))
	}
	publish(sdk.Full, 1)
	w.start("near", sdk.Green)
	w.ready() // alone, the other process would keep both shards
	w.start("far", sdk.Blue, runsForever, func(p *program) { p.Address = n.frail })
	w.ready()
	var was []joblog.Entry
	w.eventually("each has one item", func(all []joblog.Entry) bool {
		was = running(all, by("far"))
		return len(was) == 1 && len(starts(all, by("near"))) > 0
	})
	cut := time.Now()
	if err := n.line.Blackhole(); err != nil {
		t.Fatal(err)
	}
	w.eventually("the run is told to stop", func(all []joblog.Entry) bool {
		end, ended := endOf(all, was[0])
		if ended {
			w.logf("the run was told to stop %.1f s after the cut", end.At.Sub(cut).Seconds())
		}
		return ended
	})
	publish(sdk.Out, 0)
	w.eventually("the item is taken over", func(all []joblog.Entry) bool {
		return len(starts(all, func(e joblog.Entry) bool { return e.Item == was[0].Item && e.Process == "near" && e.At.After(cut) })) > 0
	})
	w.takenOver(was)
	w.rules.Drained = []joblog.Span{{Color: sdk.Blue.String(), From: time.Now()}}
	if err := n.line.Resume(); err != nil {
		t.Fatal(err)
	}
	w.comesBack(rulestest.Open(t, n.addr, w.base.group()))
	next := w.next(0)
	w.begun(next, next.Add(w.base.Every))
	w.fine()
}
