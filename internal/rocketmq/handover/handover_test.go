package handover_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	checkout = handover.Target{Channel: "checkout"}
	stock    = mq.Subscription{Group: "stock", Topic: "orders"}
)

// Two services migrate all of their subscriptions, return to one group, and migrate again.
func TestMigrateRetireAndMigrateAgain(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second) // all processes have reported
		for round := range int64(2) {
			got, err := w.migrator.Prepare(t.Context(), checkout)
			checkStates(t, "prepare", got, err, handover.Prepared, handover.Prepared)
			if o := mq.Owner(w.history(), stock, w.history().Stamp("checkout:b:1")); o.Color != sdk.Neutral {
				t.Errorf("owner %v while it is prepared, want base", o.Color)
			}
			got, err = w.migrator.Commit(t.Context(), checkout)
			checkStates(t, "commit", got, err, handover.Colored, handover.Colored)
			if h := w.history(); h.Epoch != 2*round+1 || mq.Owner(h, stock, h.Stamp("checkout:b:1")).Color != sdk.Blue {
				t.Errorf("epoch %d, want %d, in which messages belong to their colour", h.Epoch, 2*round+1)
			}
			got, err = w.migrator.Commit(t.Context(), checkout)
			checkStates(t, "commit again", got, err, handover.Colored, handover.Colored)
			got, err = w.migrator.Retire(t.Context(), checkout)
			checkStates(t, "retire", got, err, handover.Single, handover.Single)
			if h := w.history(); h.Epoch != 2*round+2 || mq.Owner(h, stock, h.Stamp("checkout:b:1")).Color != sdk.Neutral {
				t.Errorf("epoch %d, want %d, in which messages belong to base", h.Epoch, 2*round+2)
			}
			w.brokers.update(func() { w.brokers.endOffset += 1000 })
		}
		if n := len(w.brokers.skippedGroups); n != 4 {
			t.Errorf("groups were moved to the ends of their queues %d times, want 4: what came while there was one group is not theirs", n)
		}
	})
}

// blockedCase is a step that is blocked for one reason and succeeds after the reason is removed.
type blockedCase struct {
	name     string
	block    func(w *testCluster)
	step     func(w *testCluster) ([]handover.Status, error)
	wantText string
	unblock  func(w *testCluster)
}

func prepare(w *testCluster) ([]handover.Status, error) {
	return w.migrator.Prepare(w.t.Context(), checkout)
}
func commit(w *testCluster) ([]handover.Status, error) {
	return w.migrator.Commit(w.t.Context(), checkout)
}
func retire(w *testCluster) ([]handover.Status, error) {
	return w.migrator.Retire(w.t.Context(), checkout)
}

func must(w *testCluster, steps ...func(w *testCluster) ([]handover.Status, error)) {
	w.t.Helper()
	for _, step := range steps {
		if _, err := step(w); err != nil {
			w.t.Fatal(err)
		}
	}
}

func blockedCases() []blockedCase {
	old := handover.Member{Client: "10.0.0.9@4711", Stranger: true}
	return []blockedCase{
		{
			"a consumer without the SDK", func(w *testCluster) {
				w.brokers.update(func() { w.brokers.members["stock"] = append(w.brokers.members["stock"], old) })
			}, prepare, "group stock: member 10.0.0.9@4711 runs without the SDK", func(w *testCluster) {
				w.brokers.update(func() { w.brokers.members["stock"] = w.brokers.members["stock"][:2] })
			},
		},
		{
			"an old binary that came after prepare", func(w *testCluster) {
				must(w, prepare)
				w.brokers.update(func() { w.brokers.members["stock"] = append(w.brokers.members["stock"], old) })
			}, commit, "10.0.0.9@4711", func(w *testCluster) {
				w.brokers.update(func() { w.brokers.members["stock"] = w.brokers.members["stock"][:2] })
			},
		},
		{"no green process", func(w *testCluster) { w.Stop("mail-green") }, prepare, "group mail__green: no process consumes in this group: service mail has no green process", func(w *testCluster) { w.start("mail", sdk.Green) }},
		{"messages to read", func(w *testCluster) {
			must(w, prepare, commit)
			w.brokers.update(func() { w.brokers.endOffset += 7 })
		}, retire, "stock__blue: 7 unconsumed messages in queue 0 of orders on broker-a", func(w *testCluster) {
			w.brokers.update(func() {
				for g := range w.brokers.nextOffsets {
					w.brokers.nextOffsets[g] = w.brokers.endOffset
				}
			})
		}},
		{"retries", func(w *testCluster) {
			must(w, prepare, commit)
			w.brokers.update(func() { w.brokers.retries["mail__green"] = 2 })
		}, retire, "mail__green: 2 messages to retry", func(w *testCluster) {
			w.brokers.update(func() { w.brokers.retries["mail__green"] = 0 })
		}},
		{"delayed messages", func(w *testCluster) {
			must(w, prepare, commit)
			stamp := w.history().Stamp("checkout:b:1")
			w.brokers.update(func() {
				w.brokers.delayedTopics, w.brokers.stamp = []string{"orders", "%RETRY%mail__green", "%RETRY%stock"}, &stamp
			})
		}, retire, "mail__green: 1 messages are delayed", func(w *testCluster) {
			w.brokers.update(func() { w.brokers.delayedTopics = nil })
		}},
		{"a broker that is down", func(w *testCluster) {
			w.brokers.update(func() { w.brokers.outageErr = errors.New("broker-a is away") })
		}, prepare, "broker-a is away", func(w *testCluster) { w.brokers.update(func() { w.brokers.outageErr = nil }) }},
	}
}

// Each blocker is reported, and nothing else.
func TestEachBlockerIsReported(t *testing.T) {
	for _, r := range blockedCases() {
		t.Run(r.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				time.Sleep(10 * time.Second)
				r.block(w)
				_, err := r.step(w)
				if held := (*handover.HeldError)(nil); !errors.As(err, &held) || !strings.Contains(err.Error(), r.wantText) {
					t.Fatalf("got %v, want it held by %q", err, r.wantText)
				}
				if w.history().IsOpen(stock) {
					t.Error("messages belong to coloured groups although it was held")
				}
				r.unblock(w)
				if _, err := r.step(w); err != nil {
					t.Errorf("afterwards: %v", err)
				}
			})
		})
	}
}

// A process that does not follow the history blocks a commit and is named in the error.
func TestOutdatedProcessBlocksCommit(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		must(w, prepare)
		report := sdk.Report{Identity: sdk.Identity{Service: "stock", Color: sdk.Blue, Boot: "far-away", Host: "h7"}}
		report.Messages = sdk.Messages{Consumers: []sdk.Consumer{{Group: "stock", Topics: []string{"orders"}}}}
		w.memory.PutAgent(report)
		if _, err := commit(w); err == nil || !strings.Contains(err.Error(), "stock on h7 [far-away]: the process has revision 0 of the migration history and needs revision 1") {
			t.Errorf("got %v, want the process that is behind", err)
		}
	})
}

func TestRekey(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		must(w, prepare, commit)
		nightly := handover.Target{Channel: "nightly"}
		if _, err := w.migrator.Commit(t.Context(), nightly); !errors.Is(err, handover.ErrTarget) || !strings.Contains(err.Error(), "rekey") {
			t.Errorf("got %v, want that it goes by another channel", err)
		}
		got, err := w.migrator.Rekey(t.Context(), nightly)
		checkStates(t, "rekey", got, err, handover.Colored)
		h := w.history()
		if mq.Owner(h, stock, h.Stamp("nightly:g:1~checkout:b:1")).Color != sdk.Green || h.Epoch != 2 {
			t.Errorf("epoch %d: messages do not go by nightly", h.Epoch)
		}
		if _, err := w.migrator.Rekey(t.Context(), nightly); err != nil || w.history().Epoch != 2 {
			t.Errorf("again: %v, epoch %d, want nothing changed", err, w.history().Epoch)
		}
	})
}

func TestTargetSelectsSubscriptions(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		for _, c := range []struct {
			target handover.Target
			says   string
		}{
			{handover.Target{Channel: "chekout"}, `no channel "chekout"`},
			{handover.Target{Channel: "nightly", Services: []string{"mail"}}, "nightly has no service mail; its services are stock"},
			{handover.Target{Channel: "checkout", Groups: []string{"stok"}}, "no process of the selected services (stock, mail) consumes in group stok"},
		} {
			if _, err := w.migrator.Status(t.Context(), c.target); !errors.Is(err, handover.ErrTarget) || !strings.Contains(err.Error(), c.says) {
				t.Errorf("%+v: %v, want %q", c.target, err, c.says)
			}
		}
		if _, err := commit(w); !errors.Is(err, handover.ErrNotPrepared) || !strings.Contains(err.Error(), "mail@orders of service mail") {
			t.Errorf("got %v, want what is not prepared", err)
		}
		only := handover.Target{Channel: "checkout", Services: []string{"stock"}}
		got, err := w.migrator.Prepare(t.Context(), only)
		checkStates(t, "prepare stock", got, err, handover.Prepared)
		got, err = w.migrator.Status(t.Context(), checkout)
		checkStates(t, "status", got, err, handover.Single, handover.Prepared)
		if holds := got[1].Holds; len(holds) != 0 {
			t.Errorf("holds %v, want none", holds)
		}
		synctest.Wait()
	})
}

// A subscription with an ordered consumer gets no groups for colours or lanes.
func TestOrderedConsumerKeepsOneGroup(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startProcessInMode(sdk.Identity{Service: "stock", Color: sdk.Green, Boot: "new code", Host: "host"}, mq.Ordered)
		time.Sleep(10 * time.Second)
		target := handover.Target{Channel: "checkout"}
		got, err := w.migrator.Prepare(t.Context(), target)
		checkStates(t, "prepare", got, err, handover.Prepared, handover.Single)
		got, err = w.migrator.Commit(t.Context(), target)
		checkStates(t, "commit", got, err, handover.Colored, handover.Single)
		w.setLane("f-1", "", "stock", "mail")
		if err := w.migrator.Lanes(t.Context()); err != nil || !slices.Equal(w.laneGroups(), []string{"mail__lane_f-1"}) {
			t.Errorf("got %v and the groups %q, want only that of mail", err, w.laneGroups())
		}

		w.startProcessInMode(sdk.Identity{Service: "mail", Color: sdk.Green, Boot: "new mail", Host: "host"}, mq.Ordered)
		time.Sleep(10 * time.Second)
		got, err = w.migrator.Status(t.Context(), target)
		if err != nil || len(got[0].Holds) != 1 || !strings.Contains(got[0].Holds[0].Detail.String(), "run mq retire") || got[1].Mode != mq.Ordered || len(got[1].Holds) > 0 {
			t.Errorf("got %+v, %v; want a blocker only for the subscription that was migrated before", got, err)
		}
	})
}

// failingEstate is a store that waits for Nacos after the outage has begun.
type failingEstate struct {
	handover.Estate
	outageAt time.Time
}

func (e failingEstate) Rules(ctx context.Context) (*sdk.Rules, error) {
	if time.Now().After(e.outageAt) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return e.Estate.Rules(ctx)
}

func TestInterruptedRetireEndsInAnOutage(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		time.Sleep(10 * time.Second)
		must(w, prepare, commit)
		w.brokers.update(func() { w.brokers.endOffset += 7 })
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		interruptedAt, _ := ctx.Deadline()
		migrator := handover.New(failingEstate{w.store, time.Now().Add(time.Minute)}, w.brokers, handover.WithTimeout(time.Hour))
		ended := make(chan error)
		go func() {
			_, err := migrator.Retire(ctx, checkout)
			ended <- err
		}()
		select {
		case err := <-ended:
			if _, isHeld := errors.AsType[*handover.HeldError](err); !isHeld {
				t.Errorf("got %v, want the blockers", err)
			}
		case <-time.After(time.Until(interruptedAt) + 15*time.Second):
			t.Fatal("Retire still runs 15 s after the interruption")
		}
	})
}

// A producer that has missed a push stamps its messages for the base group, whose selector may lack their tag.
func TestCommitWaitsForTheProducersOfTheChannel(t *testing.T) {
	for service, isAwaited := range map[string]bool{"mail": true, "gateway": false} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			time.Sleep(10 * time.Second)
			must(w, prepare)
			producer := w.Start(sdk.Identity{Service: service, Color: sdk.Blue, Boot: "producer", Host: "h7"})
			mq.Follow(producer)
			time.Sleep(10 * time.Second)
			outdated := producer.State()
			outdated.Identity.Boot = "outdated"
			w.memory.PutAgent(outdated)
			_, err := commit(w)
			if (err != nil) != isAwaited || isAwaited && !strings.Contains(err.Error(), "[outdated]: the process has revision 1") {
				t.Errorf("%s: got %v, want a wait for the producer: %t", service, err, isAwaited)
			}
		})
	}
}
