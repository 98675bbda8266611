package panel

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/alerts"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// alertCountLimit is the documented number of alerts in one message.
const alertCountLimit = 20_000

// readCounter counts the reads for requests with the key countReadsKey in their context.
type readCounter struct {
	store.Backend

	reads atomic.Int64
}

type countReadsKey struct{}

// Load implements [store.Backend].
func (c *readCounter) Load(ctx context.Context, dataID string) (string, error) {
	if ctx.Value(countReadsKey{}) != nil {
		c.reads.Add(1)
	}
	return c.Backend.Load(ctx, dataID)
}

// formatInstanceAlerts returns n alerts of the channel checkout, each followed by a comma.
func formatInstanceAlerts(n int, color string, starts time.Time) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, `{"status":"firing","labels":{"channel":"checkout","color":%q,"instance":"i%d"},"startsAt":%q},`, color, i, starts.Format(time.RFC3339))
	}
	return b.String()
}

func TestGroupedAlertsNeedFewReads(t *testing.T) {
	withPanel(t, func(t *testing.T, e *testPanel, _ *browser) {
		counter := &readCounter{Backend: convergingBackend{e.memory, e}}
		p, err := New(store.New(counter), WithoutLogin(), WithLocalUser("ann"), WithPoll(time.Hour), WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			t.Fatal(err)
		}
		p.Close() // only requests apply alerts
		send := func(what, list string, status int, answer string, reads int64) {
			t.Helper()
			body := strings.NewReader(`{"alerts":[` + strings.TrimSuffix(list, ",") + `]}`)
			req, rec := httptest.NewRequestWithContext(context.WithValue(t.Context(), countReadsKey{}, true), http.MethodPost, "http://localhost"+alerts.Path, body), httptest.NewRecorder()
			req.RemoteAddr = "127.0.0.1:1"
			req.Header.Set("Content-Type", "application/json")
			p.ServeHTTP(rec, req)
			if got := counter.reads.Swap(0); rec.Code != status || strings.Count(rec.Body.String(), answer) != 1 || got > reads {
				t.Errorf("%s: got %d after %d reads: %.200s\nwant %d after at most %d reads, and once %q", what, rec.Code, got, rec.Body, status, reads, answer)
			}
		}
		past, future := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
		send("no release", formatInstanceAlerts(100, "", past), http.StatusOK, "no release is in progress", 1)
		if _, err := e.store.Activate(t.Context(), "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
			t.Fatal(err)
		}
		const toPublish = 12 // the channel, its history and roster, and the index
		send("the old code", formatInstanceAlerts(100, "green", past), http.StatusOK, "the new code is on blue", 1)
		send("the last alert is about the new code", formatInstanceAlerts(99, "green", past)+formatInstanceAlerts(1, "blue", past), http.StatusOK, "zeroed", toPublish)
		send("repeated", formatInstanceAlerts(100, "blue", past), http.StatusOK, "kept at zero", 1)
		if _, err := e.store.With(store.WithNote("fixed")).Lift(t.Context(), "checkout"); err != nil {
			t.Fatal(err)
		}
		send("lifted", formatInstanceAlerts(100, "blue", past), http.StatusOK, "before an operator ran lift", 3) // the channel is read again after its history
		send("one alert is new", formatInstanceAlerts(50, "blue", past)+formatInstanceAlerts(1, "", future)+formatInstanceAlerts(49, "blue", past), http.StatusOK, "zeroed", toPublish)
		send("the most alerts", strings.Repeat("{},", alertCountLimit), http.StatusOK, "[]", 0)
		send("too many alerts", strings.Repeat("{},", alertCountLimit+1), http.StatusRequestEntityTooLarge, "max_alerts", 0)
		send("too many bytes", strings.Repeat("x", alerts.MaxMessageSize), http.StatusRequestEntityTooLarge, "limit of 16 MiB", 0)
	})
}
