package handover_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (w *testCluster) setLane(name, parent string, services ...string) {
	w.t.Helper()
	if _, err := w.store.SetLane(w.t.Context(), name, sdk.Lane{Parent: parent, Services: services}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *testCluster) endLane(name string) {
	w.t.Helper()
	for _, step := range []func() error{
		func() error { return w.store.CloseLane(w.t.Context(), name) },
		func() error { return w.migrator.Lanes(w.t.Context()) },
		func() error { return w.migrator.EndLane(w.t.Context(), name) },
		func() error { return w.store.RemoveLane(w.t.Context(), name) },
	} {
		if err := step(); err != nil {
			w.t.Fatal(err)
		}
	}
}

// laneMessageOwners returns the owners of new messages in a lane, for two subscriptions.
func (w *testCluster) laneMessageOwners(lane string) string {
	w.t.Helper()
	h := w.history()
	stamp := h.Stamp("@" + lane + "#7")
	return mq.Owner(h, stock, stamp).Lane + " " + mq.Owner(h, mq.Subscription{Group: "mail", Topic: "orders"}, stamp).Lane
}

// laneGroups returns the names of the lanes' groups that exist on the brokers.
func (w *testCluster) laneGroups() (names []string) {
	w.brokers.update(func() {
		for _, name := range slices.Sorted(maps.Keys(w.brokers.createdGroups)) {
			if strings.Contains(name, "__lane_") {
				names = append(names, name)
			}
		}
	})
	return names
}

// Two lanes, one of them the parent of the other, begin and end.
func TestNestedLanesBeginAndEnd(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second) // all processes have reported
		lanes := func(what, f1, f2 string, groups ...string) {
			t.Helper()
			if err := w.migrator.Lanes(t.Context()); err != nil {
				t.Fatalf("%s: %v", what, err)
			}
			if got := w.laneMessageOwners("f-1"); got != f1 {
				t.Errorf("%s: messages in f-1 belong to %q, want %q", what, got, f1)
			}
			if got := w.laneMessageOwners("f-2"); got != f2 {
				t.Errorf("%s: messages in f-2 belong to %q, want %q", what, got, f2)
			}
			if got := w.laneGroups(); !slices.Equal(got, groups) {
				t.Errorf("%s: groups %q, want %q", what, got, groups)
			}
		}
		lanes("no lane", " ", " ")
		if doc, _ := w.memory.Load(t.Context(), catalog.Migrations); doc != "" {
			t.Errorf("there is a history without a lane: %s", doc)
		}
		w.setLane("f-1", "", "stock")
		lanes("one lane", "f-1 ", " ", "stock__lane_f-1")
		w.setLane("f-2", "f-1", "mail")
		lanes("another on top", "f-1 ", "f-1 f-2", "mail__lane_f-2", "stock__lane_f-1")
		before := w.history().Revision
		lanes("again", "f-1 ", "f-1 f-2", "mail__lane_f-2", "stock__lane_f-1")
		if got := w.history().Revision; got != before {
			t.Errorf("revision %d, want %d still: nothing has changed", got, before)
		}
		if err := w.migrator.EndLane(t.Context(), "f-2"); !errors.Is(err, handover.ErrTarget) {
			t.Errorf("%v: want the end of a lane refused that gets messages", err)
		}

		w.endLane("f-2")
		w.endLane("f-1")
		lanes("both have ended", " ", " ")
		if h := w.history(); len(h.Lanes(stock)) > 0 || len(h.Entries) != 3 {
			t.Errorf("lanes %+v are left, of %+v; want none, and nothing forgotten: mail has not read on", h.Lanes(stock), h.Entries)
		}
		w.setLane("f-1", "", "stock")
		lanes("the first anew", "f-1 ", " ", "stock__lane_f-1")
		w.brokers.update(func() { w.brokers.nextOffsets["mail"], w.brokers.nextOffsets["stock"] = 100, 99 })
		w.endLane("f-1")
		if h := w.history(); len(h.Entries) != 3 || slices.ContainsFunc(h.Entries, func(e mq.Entry) bool { return e.Group == "mail" }) {
			t.Errorf("got %+v, want the lane of mail forgotten, which has read on", h.Entries)
		}
		w.brokers.update(func() { w.brokers.nextOffsets["stock"] = 100 })
		w.setLane("f-1", "", "stock")
		lanes("the first once more", "f-1 ", " ", "stock__lane_f-1")
		w.endLane("f-1")
		if h := w.history(); len(h.Entries) != 1 || h.Epoch != 8 {
			t.Errorf("epoch %d with %+v, want 8 with the last lane alone", h.Epoch, h.Entries)
		}
	})
}

// A lane with remaining messages does not end, and other processes run its group.
func TestEndLaneWaitsForMessages(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		id := sdk.Identity{Service: "stock", Lane: "f-1", Boot: "feature", Host: "host"}
		w.startProcess(id)
		time.Sleep(10 * time.Second)
		w.setLane("f-1", "", "stock")
		if err := w.migrator.Lanes(t.Context()); err != nil {
			t.Fatal(err)
		}
		run := func(want ...string) {
			t.Helper()
			time.Sleep(20 * time.Second)
			w.brokers.update(func() {
				var got []string
				for _, m := range w.brokers.members["stock__lane_f-1"] {
					got = append(got, m.Client)
				}
				if slices.Sort(got); !slices.Equal(got, want) {
					t.Errorf("run by %q, want %q", got, want)
				}
			})
		}
		run("feature")
		w.Stop("feature")
		run("stock-blue", "stock-green")
		if err := w.store.CloseLane(t.Context(), "f-1"); err != nil {
			t.Fatal(err)
		}
		if err := w.migrator.Lanes(t.Context()); err != nil {
			t.Fatal(err)
		}
		sent := w.history()
		for _, left := range []struct {
			set  func()
			says string
		}{
			{func() { w.brokers.endOffset++ }, "stock, group stock__lane_f-1: 1 unconsumed messages in queue 0 of orders"},
			{func() { w.brokers.nextOffsets["stock__lane_f-1"]++; w.brokers.retries["stock__lane_f-1"]++ }, "messages to retry"},
			{func() {
				w.brokers.retries["stock__lane_f-1"]--
				w.brokers.delayedTopics = []string{"%RETRY%stock__lane_f-1"}
			}, "1 messages are delayed"},
			{func() {
				stamp := mq.Stamp{Epoch: sent.Epoch - 1, Mark: sent.Marks[sent.Epoch-2], Text: "@f-1#7"}
				w.brokers.delayedTopics, w.brokers.stamp = []string{"orders"}, &stamp
			}, "1 messages are delayed"},
		} {
			w.brokers.update(left.set)
			if err := w.migrator.EndLane(t.Context(), "f-1"); err == nil || !strings.Contains(err.Error(), left.says) {
				t.Errorf("got %v, want %q", err, left.says)
			}
		}
		run("stock-blue", "stock-green")
		w.brokers.update(func() { w.brokers.delayedTopics = nil })
		if err := w.migrator.EndLane(t.Context(), "f-1"); err != nil {
			t.Error(err)
		}
		run()
	})
}

// A lane whose group has dead letters ends only if the operator insists.
func TestLaneWithDeadLetters(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		w.setLane("f-1", "", "stock")
		w.brokers.update(func() { w.brokers.deadLetters = 2 })
		if err := errors.Join(w.migrator.Lanes(t.Context()), w.store.CloseLane(t.Context(), "f-1"), w.migrator.Lanes(t.Context())); err != nil {
			t.Fatal(err)
		}
		if err := w.migrator.EndLane(t.Context(), "f-1"); !errors.Is(err, handover.ErrDeadLetters) || len(w.laneGroups()) != 1 {
			t.Errorf("got %v and the groups %q, want the group kept because of its dead letters", err, w.laneGroups())
		}
		if err := handover.New(w.store, w.brokers, handover.WithoutDeadLetterCheck()).EndLane(t.Context(), "f-1"); err != nil || len(w.laneGroups()) > 0 {
			t.Errorf("without the check: got %v and the groups %q, want none", err, w.laneGroups())
		}
	})
}

// If the brokers refuse to delete the groups, the operator is notified.
func TestUndeletableLaneGroupsAreReported(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		w.setLane("f-1", "", "stock")
		if err := w.migrator.Lanes(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.brokers.update(func() { w.brokers.endLaneErr = &remoting.AnswerError{Code: 1, Remark: "ask the console"} })
		w.endLane("f-1")
		last := w.events[len(w.events)-1]
		if kept, ok := last.(handover.Kept); !ok || kept.Lane != "f-1" || !strings.Contains(last.String(), "ask the console") {
			t.Errorf("told %v at last, want that the groups are left", last)
		}
	})
}

// A consumer whose SDK does not support lanes would assign their messages to other groups.
func TestLaneWaitsForOldConsumers(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		old := sdk.Report{
			Identity: sdk.Identity{Service: "audit", Host: "host9", Boot: "old"}, At: time.Now(), Seq: 1,
			Messages: sdk.Messages{Consumers: []sdk.Consumer{{Group: "audit", Topics: []string{"orders"}}}},
		}
		if err := w.memory.Reporter().Report(t.Context(), old); err != nil {
			t.Fatal(err)
		}
		w.setLane("f-1", "", "stock")
		if err := w.migrator.Lanes(t.Context()); err == nil || !strings.Contains(err.Error(), "audit on host9 [old]: the process has revision 0 of the migration history and needs revision 1") {
			t.Errorf("got %v, want the process named", err)
		}
		if h := w.history(); h.Epoch != 0 || !h.KnowsLanes() {
			t.Errorf("epoch %d, want none that the process cannot judge messages of", h.Epoch)
		}
	})
}

// Messages of a lane get no other owner while the base group has a consumer without the SDK.
func TestLaneWaitsForMembersWithoutSDK(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		w.setLane("f-1", "", "stock")
		w.brokers.update(func() {
			w.brokers.members["stock"] = append(w.brokers.members["stock"], handover.Member{Client: "10.0.0.7@4711", Stranger: true})
		})
		if err := w.migrator.Lanes(t.Context()); err == nil || !strings.Contains(err.Error(), "10.0.0.7@4711 runs without the SDK") {
			t.Errorf("got %v, want the member named", err)
		}
		if got := w.laneMessageOwners("f-1"); got != " " {
			t.Errorf("messages belong to %q already", got)
		}
	})
}
