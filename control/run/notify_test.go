package run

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

	"github.com/bluegreen-go/bluegreen/control/notify"
)

func TestChangesCauseEvents(t *testing.T) {
	tests := []struct {
		in   Input
		then Status
		want string
	}{
		{inputBegin, Running, "begun step-begun"},
		{Done, Running, "step-ended step-begun"},
		{Done, Holding, "step-ended"},
		{Done, Waiting, "step-ended needs-person"},
		{Done, Completed, "step-ended finished"},
		{Done, Aborted, "aborted needs-person"},
		{Elapsed, Running, "step-begun"},
		{Elapsed, Waiting, "needs-person"},
		{Continue, Running, "step-begun"},
		{Fail, Failed, "step-failed needs-person"},
		{Fail, Aborting, "step-failed needs-person"},
		{Rollback, Running, "aborting step-begun"},
		{Rollback, Aborting, "aborting"},
		{GateBad, Aborting, "gate-failed aborting"},
		{GateBad, Failed, "gate-failed needs-person"},
		{Abort, Aborting, "aborting"},
		{Retry, Running, "step-begun"},
		{GiveUp, Running, "step-begun"},
		{Pause, Paused, ""},
		{Resume, Running, ""},
		{Resume, Waiting, ""},
		{Done, GivenUp, "step-ended finished"},
	}
	for _, tt := range tests {
		var got []string
		for _, e := range eventsForChange(Change{Input: tt.in, Status: tt.then}) {
			got = append(got, string(e))
		}
		if text := strings.Join(got, " "); text != tt.want {
			t.Errorf("%s to %s: got %q, want %q", tt.in, tt.then, text, tt.want)
		}
	}
}

// beginRelease returns a release that has just begun, from a plan with additional lines.
func beginRelease(t *testing.T, lines string) (rec *Record) {
	t.Helper()
	withCluster(t, func(t *testing.T, w *testCluster) {
		var err error
		if rec, err = w.newRunner().Begin(t.Context(), shopPlan+lines); err != nil {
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
	add := func(in Input, status Status, step string) {
		rec.Log = append(rec.Log, Change{Revision: int64(len(rec.Log) + 1), By: "ann", Input: in, Status: status, Step: step, Why: "because"})
	}
	add(inputBegin, Running, "activate")
	first := notifier{log: slog.New(slog.DiscardHandler)}
	first.notifyChanges(rec)
	add(Done, Running, "activate")
	first.notifyChanges(rec)
	first.notifyChanges(rec)
	first.close()
	second := notifier{log: slog.New(slog.DiscardHandler)}
	second.notifyChanges(rec)
	second.close()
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
	n := notifier{log: slog.New(slog.NewTextHandler(&log, nil))}
	n.notifyChanges(rec)
	n.close()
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
			r := w.newRunner(WithPanelURL("https://panel.example/"), WithObserver(func(Change) { cancel() }))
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
