package release

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/release/announce"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// beginRelease returns a release that has just begun, from a plan with additional lines.
func beginRelease(t *testing.T, lines string) (rec *record.Record) {
	t.Helper()
	withCluster(t, func(t *testing.T, w *testCluster) {
		var err error
		if rec, err = w.newRunner().Fix(t.Context(), shopPlan+lines, ""); err != nil { // the lines may have a credential
			t.Fatal(err)
		}
	})
	return rec
}

// A runner sends the changes that it sees. A runner that takes over starts with the last change.
func TestReceiversGetEventsOfRelease(t *testing.T) {
	var mu sync.Mutex
	var got []notify.Message
	srv := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m notify.Message
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		got = append(got, m)
	}))
	defer srv.Close()
	rec := beginRelease(t, fmt.Sprintf("note: ticket-7\nnotify: [{url: %q}]\n", srv.URL))
	rec.Log = nil
	add := func(in record.Input, status record.Status, step string) {
		rec.Log = append(rec.Log, record.Change{Revision: int64(len(rec.Log) + 1), By: "ann", Input: in, Status: status, Step: step, Why: message.Text("because")})
	}
	add(record.Begin, record.Running, "activate")
	first := announce.New(recordstore.Client{Log: slog.New(slog.DiscardHandler)}, "")
	first.Changes(t.Context(), rec)
	add(record.Done, record.Running, "activate")
	first.Changes(t.Context(), rec)
	first.Changes(t.Context(), rec)
	first.Close()
	second := announce.New(recordstore.Client{Log: slog.New(slog.DiscardHandler)}, "")
	second.Changes(t.Context(), rec)
	second.Close()
	var ids []string
	for _, m := range got {
		ids = append(ids, m.ID)
	}
	want := "checkout/r1/1/begun checkout/r1/1/step-begun checkout/r1/2/step-ended checkout/r1/2/step-begun checkout/r1/2/step-ended checkout/r1/2/step-begun"
	if text := strings.Join(ids, " "); text != want {
		t.Errorf("got %s\nwant %s", text, want)
	}
	if len(got) > 0 && (got[0].Text != "checkout: release r1: begun: activate (running, by ann): because" || got[0].Note != "ticket-7") {
		t.Errorf("got %+v", got[0])
	}
}

// A receiver that cannot be notified does not stop a release.
func TestUnreachableReceiverDoesNotStopRelease(t *testing.T) {
	rec := beginRelease(t, "notify: [{url: 'http://127.0.0.1:1', events: [finished]}, {url: 'http://127.0.0.1:1', secretFromEnv: BLUEGREEN_TEST_UNSET}]\n")
	var log strings.Builder
	n := announce.New(recordstore.Client{Log: slog.New(slog.NewTextHandler(&log, nil))}, "")
	n.Changes(t.Context(), rec)
	n.Close()
	if !strings.Contains(log.String(), "BLUEGREEN_TEST_UNSET is not set") {
		t.Errorf("got log %s", log.String())
	}
}

// A receiver without its own panel gets links to the panel of the runner.
func TestNotificationLinksToRunnerPanelByDefault(t *testing.T) {
	for panel, want := range map[string]string{"": "https://panel.example", "https://own.example": "https://own.example"} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			chat := newFakeChat(t)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			r := w.newRunner(WithPanelURL("https://panel.example/"), WithObserver(func(record.Change) { cancel() }))
			if _, err := r.Begin(ctx, shopPlan+fmt.Sprintf("notify: [{url: 'http://127.0.0.1:1', events: [begun], panel: %q}]\n", panel)); err != nil {
				t.Fatal(err)
			}
			if _, err := r.Run(ctx, "checkout"); !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
			chat.wantCounts(t, map[string]int{`"link":"` + want + `/channels/checkout"`: 1})
		})
	}
}
