package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func asType[T error](err error) (T, bool) { return errors.AsType[T](err) }

func share(blue, green int) sdk.PerColor[int] { return sdk.PerColor[int]{Blue: blue, Green: green} }

func TestReleaseRunsFromActivateToFinish(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		for round, color := range []sdk.Color{sdk.Blue, sdk.Green} {
			cert, err := w.store.Close(w.ctx, "checkout", color)
			if err != nil {
				t.Fatalf("close %s: %v\n%s", color, err, w.eventLog())
			}
			if !cert.Drained || cert.Color != color || len(cert.Roster) != 5 {
				t.Fatalf("got certificate %+v, want drained %s with 5 processes", cert, color)
			}
			// A deployment replaces all processes of the colour on other hosts.
			for _, id := range w.OfColor(color) {
				w.Stop(id.Boot)
				w.start(id.Service, color, "v2")
			}
			if _, err := w.store.WaitConverged(w.ctx, "checkout", 20*time.Second); err != nil {
				t.Errorf("a deployed process is missed: %v", err)
			}
			if _, err := w.store.Certificate(w.ctx, "checkout", color); err != nil {
				t.Errorf("after the restart: %v", err)
			}
			if _, err := w.store.Open(w.ctx, "checkout", color); err != nil {
				t.Fatalf("open %s: %v\n%s", color, err, w.eventLog())
			}
			for _, n := range []int{1, 50, 100} {
				split := share(100, 100).With(color, n)
				if _, err := w.store.Share(w.ctx, "checkout", split); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := w.store.Promote(w.ctx, "checkout", color); err != nil {
				t.Fatal(err)
			}
			if round == 0 {
				_, err := w.store.Finish(w.ctx, "checkout")
				_ = mustFail[*transition.RuleError](t, err, "more than one version", "order (v1, v2)")
			}
		}
		doc, err := w.store.Finish(w.ctx, "checkout")
		if err != nil {
			t.Fatal(err)
		}
		if doc.IsActive() || doc.Share != sdk.Both(1) || doc.Stage != sdk.Both(sdk.Full) {
			t.Errorf("got %+v, want idle, both full, 1:1", doc.Channel)
		}
		ix, err := w.store.Index(w.ctx)
		if err != nil || len(ix.Owners) != 0 || ix.Channels["checkout"] != doc.Revision {
			t.Errorf("got index %+v, %v, want no owners and revision %d", ix, err, doc.Revision)
		}
		w.checkHistory(doc)
		if found, err := w.store.Lint(w.ctx); err != nil || len(found) != 0 {
			t.Errorf("lint: %v, %v", found, err)
		}
	})
}

// checkHistory validates every step of the history again.
func (w *testCluster) checkHistory(doc Doc) {
	w.t.Helper()
	entries, err := w.store.History(w.ctx, doc.Name)
	if err != nil || len(entries) != int(doc.Revision) {
		w.t.Fatalf("got %d entries of history, %v, want %d", len(entries), err, doc.Revision)
	}
	var prev *sdk.Channel
	for _, e := range entries {
		ch, err := sdk.ParseChannelStrict(e.Document)
		if err != nil {
			w.t.Fatal(err)
		}
		if e.By != "ann@desk" || e.At.IsZero() || e.Note == "" {
			w.t.Errorf("revision %d: by %q at %s: %q", e.Revision, e.By, e.At, e.Note)
		}
		if prev != nil {
			if err := transition.Check(prev, ch, transition.Proof{Serving: sdk.Both(prev.Revision), Claimed: true}); err != nil {
				w.t.Error(err)
			}
		}
		prev = ch
	}
}

// A close does each step only after all processes have converged at the one before.
func TestCloseWaitsForConvergenceBetweenSteps(t *testing.T) {
	t.Run("all callers report", func(t *testing.T) { checkCloseSteps(t, func(*testCluster, string) {}) })
	t.Run("a caller does not report", func(t *testing.T) {
		checkCloseSteps(t, func(w *testCluster, order string) { w.requestCounter(order).Undecided(w.doc().Revision + 1) }, "10s")
	})
	t.Run("a caller did not know the release at first", func(t *testing.T) {
		checkCloseSteps(t, func(w *testCluster, order string) { w.requestCounter(order).Undecided(w.doc().Revision) })
	})
}

// checkCloseSteps closes blue and compares the steps. quiet has the expected quiet time, if there is
// one.
func checkCloseSteps(t *testing.T, before func(w *testCluster, order string), quiet ...string) {
	t.Helper()
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		before(w, "order-green-2")
		w.events = nil
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, e := range w.events {
			switch e := e.(type) {
			case Published:
				got = append(got, fmt.Sprintf("%d:%d %s/%s", e.Share.Blue, e.Share.Green, e.Stage.Blue, e.Stage.Green))
			case Passed:
				got = append(got, e.What.String())
			case Settling:
				got = append(got, e.For.String())
			case Certified:
				got = append(got, "certified")
			}
		}
		want := slices.Concat([]string{
			"converged", "0:1 full/full", "converged", "0:1 registered/full", "converged",
			"blue silent", "4s", "0:1 registered/full", "converged",
			"0:1 out/full", "converged",
		}, quiet, []string{"0:1 out/full", "converged", "certified"})
		if !slices.Equal(got, want) {
			t.Errorf("got steps\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	})
}

// Work in flight in any process, also outside the channel, keeps a colour in.
func TestCloseWaitsForInFlightWork(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		w.requestCounter(gateway).Begin(sdk.Blue)
		began, ended := time.Now(), time.Time{}
		w.runAfter(75*time.Second, func() { ended = time.Now(); w.requestCounter(gateway).End(sdk.Blue) })
		cert, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		if err != nil {
			t.Fatalf("%v\n%s", err, w.eventLog())
		}
		if ended.IsZero() || !w.hasEvent("waiting for blue silent", "gateway", "busy") {
			t.Errorf("the close did not wait for the request:\n%s", w.eventLog())
		}
		entries, _ := w.store.History(w.ctx, "checkout")
		for _, e := range entries {
			if ch, _ := e.Channel(); ch.Stage.Blue == sdk.Out && ch.IsActive() && e.At.Before(began.Add(75*time.Second).Truncate(time.Second)) {
				t.Errorf("out at %s, before the request ended", e.At)
			}
		}
		if !cert.Drained {
			t.Error("not drained")
		}
	})
}

// If a chain of requests continues between the drain checks, the rounds start again.
func TestNewRequestRestartsDrainChecks(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		done := make(chan struct{})
		go func() { // short requests that no round sees in flight
			defer close(done)
			for range 30 {
				<-time.After(time.Second)
				w.requestCounter(gateway).Begin(sdk.Blue)
				w.requestCounter(gateway).End(sdk.Blue)
			}
		}()
		if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Fatal(err)
		}
		select {
		case <-done:
		default:
			t.Error("closed while requests still came")
		}
		if !w.hasEvent("drain check of blue starts again", "gateway") {
			t.Errorf("no repeated round:\n%s", w.eventLog())
		}
	})
}

// A process of the channel without a colour blocks a release, unless the operator allows it.
func TestProcessWithoutColorBlocksRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		w.start("order", sdk.Neutral, "v1")
		<-time.After(time.Minute)
		_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*transition.RuleError](t, err, "without a colour", "order/neutral")
		if _, err := w.store.With(WithNeutral(true)).Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Error(err)
		}
		if !w.hasEvent("warning", "order/neutral") {
			t.Error("no warning")
		}
		_, err = w.store.Open(w.ctx, "checkout", sdk.Blue)
		_ = mustFail[*transition.RuleError](t, err, "order/neutral")
	})
}

func TestBlockedCloseNamesItsBlockers(t *testing.T) {
	tests := []struct {
		name  string
		upset func(w *testCluster, gateway string)
		want  []string
	}{
		{"by a vanished process", func(w *testCluster, gateway string) {
			w.runAfter(2*time.Second, func() { w.disconnect(gateway) })
		}, []string{"gateway/neutral", "missing"}},
		{"by a process that lacks instances", func(w *testCluster, gateway string) {
			w.Clients[gateway].AddPart("rpc", sdk.PartFunc(func(ch *sdk.Channel) []sdk.Blocker {
				if ch.Share.Blue == 0 {
					return []sdk.Blocker{wiretext.NoInstance.New("payment/blue")}
				}
				return nil
			}))
		}, []string{"gateway/neutral", "blind payment/blue"}},
		{"by a busy process", func(w *testCluster, gateway string) {
			w.requestCounter(gateway).Begin(sdk.Blue)
		}, []string{"gateway/neutral", "busy 1 blue requests in flight"}},
		{"by unreadable reports", func(w *testCluster, _ string) {
			w.store.backend = partialReportsBackend{w.memory}
		}, []string{"unreadable", "half a report"}},
		{"by too few processes", func(w *testCluster, _ string) {
			w.store = w.store.With(WithReplicas(map[string]int{"order": 2, "payment/green": 1}))
		}, []string{"order/blue short 1 of 2 processes", "order/green short"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				gateway := w.startRelease()
				tt.upset(w, gateway)
				_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
				_ = mustFail[*WaitError](t, err, tt.want...)
				if w.doc().Stage.Blue == sdk.Out {
					t.Error("blue is out all the same")
				}
				cert, err := w.store.With(WithForce(true)).Close(w.ctx, "checkout", sdk.Blue)
				if err != nil {
					t.Fatalf("forced: %v", err)
				}
				if cert.Drained || len(cert.Forced) == 0 || !strings.Contains(fmt.Sprint(cert.Forced), tt.want[0]) {
					t.Errorf("got certificate %+v, want one that says who was overruled", cert)
				}
			})
		})
	}
}

// partialReportsBackend returns an error together with the reports.
type partialReportsBackend struct{ *Memory }

func (b partialReportsBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	all, err := b.Memory.Agents(ctx)
	return all, errors.Join(err, errors.New("half a report"))
}

func TestVanishedProcessBlocksUntilDeadOrReplaced(t *testing.T) {
	tests := []struct {
		name      string
		after     func(w *testCluster, boot string)
		opts      []Option
		isBlocked bool
	}{
		{"blocks", (*testCluster).disconnect, nil, true},
		{"declared dead", (*testCluster).disconnect, []Option{WithDead("gateway-neutral-5")}, false},
		{"replaced on its host", (*testCluster).restart, nil, false},
		{"another process elsewhere is no successor", func(w *testCluster, gateway string) {
			w.disconnect(gateway)
			w.start("gateway", sdk.Neutral, "v1")
		}, nil, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				gateway := w.startRelease()
				tt.after(w, gateway)
				_, err := w.store.With(append(tt.opts, WithTimeout(30*time.Second))...).Close(w.ctx, "checkout", sdk.Blue)
				if isBlocked := err != nil; isBlocked != tt.isBlocked {
					t.Errorf("got error %v, want isBlocked = %t", err, tt.isBlocked)
				}
			})
		})
	}
}

// A wait for a document that another operator has replaced proves nothing. It ends with a
// conflict. A second call continues from the current document.
func TestInterruptedOperationContinuesAfterConflict(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		second := New(w.memory, WithAuthor("bob@desk"))
		once := true
		first := w.store.With(WithObserver(func(e Event) {
			if p, ok := e.(Published); !ok || !once || !strings.Contains(p.Step, "no new decisions") {
				return
			}
			once = false
			if _, err := second.With(WithForce(true)).Share(w.ctx, "checkout", share(1, 9)); err != nil {
				t.Errorf("second operator: %v", err)
			}
		}))
		_, err := first.Close(w.ctx, "checkout", sdk.Blue)
		if !errors.Is(err, sdk.ErrConflict) {
			t.Errorf("got %v, want a conflict", err)
		}
		if doc := w.doc(); doc.Share != share(1, 9) || doc.Stage.Blue != sdk.Full {
			t.Errorf("got %+v, want the second operator's document", doc.Channel)
		}
		if _, err := first.Close(w.ctx, "checkout", sdk.Blue); err != nil {
			t.Errorf("called again: %v", err)
		}
	})
}

// A wait ends soon after the document was replaced, and the error names the author.
func TestWaitEndsWhenDocumentIsReplaced(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		gateway := w.startRelease()
		w.requestCounter(gateway).Begin(sdk.Blue)
		w.runAfter(40*time.Second+123*time.Millisecond, func() { // not at the same time as a probe
			if _, err := New(w.memory, WithAuthor("bob@desk")).Share(w.ctx, "checkout", share(0, 2)); err != nil {
				t.Errorf("second operator: %v", err)
			}
		})
		began := time.Now()
		_, err := w.store.Close(w.ctx, "checkout", sdk.Blue)
		e := mustFail[*WaitError](t, err, "replaced by bob@desk")
		if !errors.Is(e, sdk.ErrConflict) || time.Since(began) > 42*time.Second {
			t.Errorf("got %v after %s, want a conflict at once", e, time.Since(began))
		}
		w.requestCounter(gateway).End(sdk.Blue)
		<-time.After(time.Minute)
	})
}

// If two channels with a common service start a release at the same time, exactly one claim
// succeeds.
func TestOnlyOneChannelClaimsASharedService(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startShop()
		if _, err := w.store.Create(w.ctx, "billing", []string{"payment"}); err != nil {
			t.Fatal(err)
		}
		errs := make(chan error, 2)
		for _, name := range []string{"billing", "checkout"} {
			store := w.store.With(optionFunc(func(c *settings) { c.Observers = nil }))
			go func() {
				_, err := store.Activate(w.ctx, name, sdk.Release{})
				errs <- err
			}()
		}
		a, b := <-errs, <-errs
		if (a == nil) == (b == nil) {
			t.Fatalf("got %v and %v, want exactly one to win", a, b)
		}
		if e := mustFail[*transition.RuleError](t, errors.Join(a, b), "payment is claimed by"); e.Rule != transition.RuleS3 {
			t.Errorf("got rule %s, want S3", e.Rule)
		}
	})
}

// A finish that ends late does not remove the claims of the next release.
func TestLateFinishKeepsClaimsOfNextRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		must(t)(w.store.Finish(w.ctx, "checkout"))
		idle := w.doc()
		must(t)(w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r2"}))
		if err := w.store.releaseClaims(w.ctx, idle.Channel); err != nil {
			t.Fatal(err)
		}
		if is, err := w.store.ownsServices(w.ctx, w.doc().Channel); err != nil || !is {
			t.Errorf("claimed %t, %v after a finish of the release before", is, err)
		}
	})
}
