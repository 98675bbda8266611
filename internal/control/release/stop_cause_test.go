package release

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/release/announce"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestEachAbortHasItsCauseUntilTheRetry(t *testing.T) {
	for _, isByOperator := range []bool{false, true} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			text := healthPlan + "ramp: {steps: [25], hold: 10m}\n"
			w.startShopTraffic(failNewCodeAtRate(0.4))
			if isByOperator {
				runUntilStatus(t, w, text+"gates: [{name: health, health: {off: true}}]\n", record.Holding)
				time.Sleep(time.Minute)
				if _, err := w.newRunner().Abort(t.Context(), "checkout", "complaints"); err != nil {
					t.Fatal(err)
				}
			} else {
				runUntilStatus(t, w, text, record.Aborted)
			}
			rec, err := w.newRunner().Get(t.Context(), "checkout")
			if err != nil {
				t.Fatal(err)
			}
			if c := rec.Facts.Cause; c == nil || c.Operation == "" || c.Color != sdk.Blue || c.Status != "error" || len(c.Examples) != 3 {
				t.Fatalf("by an operator: %t: got %+v, want an operation on blue with three examples", isByOperator, c)
			}
			if rec, err = w.newRunner().Submit(t.Context(), "checkout", record.Retry, ""); err != nil || rec.Facts.Cause != nil {
				t.Errorf("got %+v, %v after a retry, want no cause", rec, err)
			}
		})
	}
}

func TestMessageOfAnAbortHasItsCauseAndNoSecret(t *testing.T) {
	received := make(chan notify.Message, 1)
	srv := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m notify.Message
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		received <- m
	}))
	defer srv.Close()
	rec := beginRelease(t, fmt.Sprintf("note: redis://:hunter2@cache\nnotify: [{url: %q, events: [aborting]}]\n", srv.URL))
	rec.Log = []record.Change{{Revision: 9, Input: record.GateBad, Status: record.Aborting}}
	rec.Facts.Cause = &cause.Cause{Service: "order", Operation: "Place", Color: sdk.Blue, Examples: []cause.Example{{ID: "a1", Trace: cause.Sampled, Link: "https://traces.example/a1"}}}
	n := announce.New(recordstore.Client{Log: slog.New(slog.DiscardHandler)}, "")
	n.Changes(t.Context(), rec)
	n.Close()
	if m := <-received; !strings.HasPrefix(m.Cause, "order Place: ") || !strings.HasSuffix(m.Examples, "trace a1 https://traces.example/a1") || m.Note != "redis://cache" {
		t.Errorf("got %+v, want the cause, the link, and a note without the password", m)
	}
}
