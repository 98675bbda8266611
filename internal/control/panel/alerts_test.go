package panel

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/alerts"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// alertMessage returns a message in the format of Alertmanager 0.27, shortened.
func alertMessage(status, labels string, starts time.Time) string {
	return fmt.Sprintf(`{"receiver":"bluegreen","status":%q,"alerts":[{"status":%q,"labels":{"alertname":"Errors",%s},
		"annotations":{"summary":"too many errors"},"startsAt":%q,"endsAt":"0001-01-01T00:00:00Z","generatorURL":"","fingerprint":"1"}],
		"groupLabels":{},"commonLabels":{},"commonAnnotations":{},"externalURL":"","version":"4","groupKey":"{}","truncatedAlerts":0}`,
		status, status, labels, starts.Format(time.RFC3339Nano))
}

func (b *browser) postAlerts(body string) (status int, answer string) {
	b.t.Helper()
	req, err := http.NewRequestWithContext(b.t.Context(), http.MethodPost, b.baseURL+alerts.Path, strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	req.Header = b.header.Clone()
	req.Header.Set("Content-Type", "application/json")
	res, err := b.client.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return res.StatusCode, string(text)
}

func TestFiringAlertSetsShareOfNewCodeToZero(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		var log bytes.Buffer
		e := newTestPanel(t, with, WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
		b := e.browser().withHeader("Authorization", "Bearer "+secrets[auth.Operator])
		e.panel.Close() // otherwise the poller may apply an alert before its request does

		began := time.Now().Add(-time.Minute) // the time of a lift is stored in whole seconds
		is := func(what, body string, wantStatus int, words ...string) {
			t.Helper()
			status, answer := b.postAlerts(body)
			for _, w := range words {
				if !strings.Contains(answer, w) {
					t.Errorf("%s: want %q in %s", what, w, answer)
				}
			}
			if status != wantStatus {
				t.Errorf("%s: status %d, want %d: %s", what, status, wantStatus, answer)
			}
		}
		document := func() store.Doc {
			t.Helper()
			doc, err := e.store.Document(t.Context(), "checkout")
			if err != nil {
				t.Fatal(err)
			}
			return doc
		}
		const checkout = `"channel":"checkout"`
		is("no release", alertMessage("firing", checkout, began), http.StatusOK, "nothing", "no release is in progress")
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		before := document().Revision
		is("resolved", alertMessage("resolved", checkout, began), http.StatusOK, "[]")
		is("about the old code", alertMessage("firing", checkout+`,"color":"green"`, began), http.StatusOK, "nothing", "the new code is on blue")
		is("without a channel", alertMessage("firing", `"a":"b"`, began), http.StatusUnprocessableEntity, "has no label")
		is("another channel", alertMessage("firing", `"channel":"stock"`, began), http.StatusUnprocessableEntity, "no such channel")
		is("broken", "{", http.StatusBadRequest)
		is("something else", `{"text":"hello"}`, http.StatusBadRequest, "alerts")
		if now := document().Revision; now != before {
			t.Fatalf("revision %d after %d: something was published", now, before)
		}
		e.memory.SetError(errors.New("no answer"))
		is("without Nacos", alertMessage("firing", checkout, began), http.StatusServiceUnavailable, "try again")
		e.memory.SetError(nil)

		is("firing", alertMessage("firing", checkout+`,"color":"blue"`, began), http.StatusOK, "zeroed")
		doc := document()
		if z := doc.Zero; z == nil || z.Color != sdk.Blue || z.By != "the-operator" || z.Why != "alert Errors: too many errors" || doc.Share.Blue != 0 {
			t.Errorf("got %+v, %v", doc.Share, z)
		}
		is("repeated", alertMessage("firing", checkout, began), http.StatusOK, "nothing", "kept at zero")
		if now := document().Revision; now != doc.Revision {
			t.Errorf("a repeated alert has published revision %d", now)
		}
		if _, err := e.store.With(store.WithNote("fixed")).Lift(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		e.panel.alerts.ReapplyFiringAlerts(t.Context(), &state.Snapshot{Channels: []*state.Channel{{Doc: document().Channel}}})
		if z := document().Zero; z != nil {
			t.Errorf("a remembered alert has undone the lift: %v", z)
		}
		is("repeated after the lift", alertMessage("firing", checkout, began), http.StatusOK, "nothing", "before an operator ran lift")
		is("anew", alertMessage("firing", checkout, time.Now().Add(time.Minute)), http.StatusOK, "zeroed")
		for _, want := range []string{"what=alert", "user=the-operator", "channel=checkout", "result=zeroed"} {
			if !strings.Contains(log.String(), want) {
				t.Errorf("want %q in the log\n%s", want, log.String())
			}
		}
	})
}

func TestAlertCanBeSentAsForm(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithLocalUser("ann@desk"))
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Blue}); err != nil {
			t.Fatal(err)
		}
		if status, body := e.browser().post(alerts.Path, url.Values{"channel": {"checkout"}, "why": {"payments fail"}}); status != http.StatusOK || !strings.Contains(body, "green is kept at zero") || !strings.Contains(body, "payments fail") {
			t.Errorf("status %d: %s", status, body)
		}
		if status, _ := e.browser().withHeader("Sec-Fetch-Site", "cross-site").post(alerts.Path, url.Values{"channel": {"checkout"}}); status != http.StatusForbidden {
			t.Errorf("from another page: status %d", status)
		}
	})
}

func TestAlertsNeedOperatorRole(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		e := newTestPanel(t, with)
		for secret, want := range map[string]int{"": http.StatusUnauthorized, "wrong": http.StatusUnauthorized, secrets[auth.Viewer]: http.StatusForbidden} {
			if status, _ := e.browser().withHeader("Authorization", "Bearer "+secret).postAlerts(alertMessage("firing", `"channel":"checkout"`, time.Now())); status != want {
				t.Errorf("%q: status %d, want %d", secret, status, want)
			}
		}
	})
}

// Alertmanager does not repeat a delivered alert for hours. An alert that was already firing
// before the release still stops it. A resolved alert does not.
func TestFiringAlertStopsLaterRelease(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		with, secrets := newTokens(t)
		e := newTestPanel(t, with)
		b := e.browser().withHeader("Authorization", "Bearer "+secrets[auth.Operator])
		began := time.Now()
		const over, lasting = `"channel":"checkout","pod":"1"`, `"channel":"checkout","pod":"2"`
		send := func(status, labels string) {
			t.Helper()
			if code, answer := b.postAlerts(alertMessage(status, labels, began)); code != http.StatusOK {
				t.Fatalf("status %d: %s", code, answer)
			}
		}
		release := func(id string) {
			t.Helper()
			if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: id, Stable: sdk.Green}); err != nil {
				t.Fatal(err)
			}
		}
		checked := func() *sdk.Zero {
			t.Helper()
			for range 2 { // the second round begins after the end of the first
				e.panel.poller.AwaitSnapshot(t.Context(), state.StartedAfterTime(time.Now()))
			}
			doc, err := e.store.Document(t.Context(), "checkout")
			if err != nil {
				t.Fatal(err)
			}
			return doc.Zero
		}
		send("firing", over)
		send("resolved", over)
		release("r1")
		if zero := checked(); zero != nil {
			t.Fatalf("an alert that was over has stopped the release: %v", zero)
		}
		if _, err := e.store.Finish(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		send("firing", lasting)
		release("r2")
		eventually.True(t, "the alert that lasts stops the release", func() bool { zero := checked(); return zero != nil && zero.Color == sdk.Blue })
	})
}

func TestAlertDoesNotStopTheWayBack(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := newTestPanel(t, WithLocalUser("ann@desk"))
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green, Back: true}); err != nil {
			t.Fatal(err)
		}
		_, body := e.browser().post(alerts.Path, url.Values{"channel": {"checkout"}, "why": {"payments fail"}})
		wantContains(t, body, "returning to the old code")
		if doc, err := e.store.Document(t.Context(), "checkout"); err != nil || doc.Zero != nil {
			t.Errorf("got %v, %+v; want no emergency stop", err, doc.Channel)
		}
	})
}
