package serve

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPanelReadsCallsFromPrometheus(t *testing.T) {
	answer := func(samples ...string) string {
		return `{"status": "success", "data": {"resultType": "vector", "result": [` + strings.Join(samples, ",") + `]}}`
	}
	call := func(from, to, began, ended, n string) string {
		return fmt.Sprintf(`{"metric": {"client": %q, "server": %q, "client_bluegreen_color": %q, "server_bluegreen_color": %q}, "value": [1, %q]}`, from, to, began, ended, n)
	}
	prometheus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch r.FormValue("query") {
		case crossingsQuery:
			fmt.Fprint(w, answer(`{"metric": {"bluegreen_channel": "checkout", "bluegreen_reason": "corrected"}, "value": [1, "2.7"]}`))
		case callsQuery:
			fmt.Fprint(w, answer(call("order", "payment", "blue", "green", "3"), call("gateway", "order", "blue", "green", "1"),
				call("order", "payment", "blue", "blue", "40"), call("order", "ledger", "blue", "", "9")))
		}
	}))
	defer prometheus.Close()
	defer http.DefaultClient.CloseIdleConnections()
	s := store.New(store.NewMemory(), store.WithSettle(0))
	if _, err := s.Create(t.Context(), "checkout", []string{"order", "payment"}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.With(store.WithForce(true), store.WithTimeout(1)).Activate(t.Context(), "checkout", sdk.Release{ID: "r1"}); err != nil {
		t.Fatal(err)
	}
	c, err := newPrometheusSource(prometheus.URL, s)
	if err != nil {
		t.Fatal(err)
	}
	got, err := c.readTraffic(t.Context())
	want := state.Traffic{
		Crossings: []state.Crossing{{Channel: "checkout", Reason: "corrected", Count: 3}},
		Edges: []state.Edge{
			{From: "gateway", To: "order", Calls: sdk.PerColor[int64]{Green: 1}},
			{From: "order", To: "ledger", Neutral: 9},
			{From: "order", To: "payment", Calls: sdk.PerColor[int64]{Blue: 40, Green: 3}, Crossed: 3},
		},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
	prometheus.Close()
	if _, err := c.readTraffic(t.Context()); err == nil || !strings.Contains(err.Error(), "prometheus") {
		t.Errorf("without a server: %v", err)
	}
}
