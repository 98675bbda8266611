package release

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
)

const chatLine = "notify: [{url: 'http://127.0.0.1:1/chat', format: slack, events: [aborting, aborted, step-failed, finished]}]\n"

// fakeChat receives all HTTP requests of a test, without a network.
type fakeChat struct {
	mu   sync.Mutex
	text string
}

func newFakeChat(t *testing.T) *fakeChat {
	chat, before := &fakeChat{}, http.DefaultTransport
	http.DefaultTransport = chat
	t.Cleanup(func() { http.DefaultTransport = before })
	return chat
}

func (c *fakeChat) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(cmp.Or[io.ReadCloser](r.Body, http.NoBody))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.text += string(body) + "\n"
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
}

func (c *fakeChat) wantCounts(t *testing.T, counts map[string]int) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for text, want := range counts {
		if got := strings.Count(c.text, text); got != want {
			t.Errorf("got %q %d times, want %d:\n%s", text, got, want, c.text)
		}
	}
}

func TestAbortIsAnnouncedOnce(t *testing.T) {
	for _, runner := range []string{"none", "alive", "killed"} {
		t.Run(runner, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				chat := newFakeChat(t)
				w.runUntilStep(shopPlan+chatLine, "share blue=1 green=99", record.Holding)
				var running sync.WaitGroup
				switch runner {
				case "alive":
					running.Go(func() { _, _ = w.newRunner(WithFailFast(true)).Run(t.Context(), "checkout") })
				case "killed":
					w.writeHeartbeat()
				}
				<-time.After(time.Second)
				if _, err := w.newRunner().Abort(t.Context(), "checkout", "payments fail"); err != nil {
					t.Fatal(err)
				}
				running.Wait()
				chat.wantCounts(t, map[string]int{"is being aborted": 1, "was aborted": 1, "payments fail": 2})
			})
		})
	}
}

func TestBlockedAbortIsAnnouncedAndKeepsItsReason(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat, text := newFakeChat(t), strings.Replace(shopPlan, "hold: 1m", "hold: 5m", 1)+chatLine
		runUntilStatus(t, w, text, record.Holding)
		sdktest.Shutdown(t, w.clients["order/green"])
		runUntilStatus(t, w, text, record.Failed)
		before, err := w.newRunner().Submit(t.Context(), "checkout", record.Abort, "payments fail")
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, _ = w.newRunner().Run(ctx, "checkout")
		chat.wantCounts(t, map[string]int{"cannot complete its abort": 1, "new code still gets requests": 1, "traffic is on the old code": 0})
		rec, err := w.newRunner().Get(t.Context(), "checkout")
		if err != nil || len(rec.Log) != len(before.Log)+1 || !strings.HasPrefix(rec.State.Why, "payments fail; the abort is blocked") {
			t.Fatalf("got %v, %+v; want one more entry in the log, and both reasons", err, rec)
		}
		w.startProcess("order", rec.First().Other(), "v1")
		if rec, _ = runUntilStatus(t, w, text, record.Aborted); rec.State.Why != "payments fail" {
			t.Errorf("got the reason %q, want that of the abort", rec.State.Why)
		}
	})
}

func TestRollbackIsAnnouncedAsARollback(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat := newFakeChat(t)
		w.beginAndRun(quickPlan+chatLine, record.Completed)
		if _, err := w.newRunner().Submit(t.Context(), "checkout", record.Rollback, "payments fail"); err != nil {
			t.Fatal(err)
		}
		if _, err := w.newRunner(WithFailFast(true)).Run(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		chat.wantCounts(t, map[string]int{"is being rolled back": 1, "was rolled back": 1, "payments fail": 2, "given-up": 0})
	})
}

type podsError struct{}

func (podsError) Error() string                                     { return "curl http://127.0.0.1:1/build?token=made-up has failed" }
func (podsError) FailureCause() string                              { return "no-pods" }
func (e podsError) Deploy(context.Context, record.Deployment) error { return e }

func TestFailureHasACauseAndItsMessageNoToken(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		chat, r := newFakeChat(t), w.newRunner(WithFailFast(true), WithDeployer(podsError{}))
		if _, err := r.Begin(t.Context(), quickPlan+chatLine); err != nil {
			t.Fatal(err)
		}
		if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.Log[len(rec.Log)-1].Cause != "no-pods" {
			t.Errorf("got %v, %+v; want the cause of the error", err, rec)
		}
		chat.wantCounts(t, map[string]int{"curl": 1, "made-up": 0})
	})
}
