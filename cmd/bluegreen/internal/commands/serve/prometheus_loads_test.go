package serve

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPanelReadsServiceLoadsFromPrometheus(t *testing.T) {
	sample := func(service, color, value string) string {
		return fmt.Sprintf(`{"metric": {"server": %q, "server_bluegreen_color": %q}, "value": [1, %q]}`, service, color, value)
	}
	queries := serviceLoadQueries()
	results := map[string][]string{
		queries[0].query: {sample("order", "blue", "12.5"), sample("order", "green", "100"), sample("ledger", "", "9")},
		queries[1].query: {sample("order", "blue", "0.5")},
		queries[3].query: {sample("order", "blue", "0.25"), sample("order", "green", "NaN"), sample("payment", "green", "+Inf")},
	}
	asked := 0
	prometheus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked++
		w.Header().Set("Content-Type", "application/json")
		result, known := results[r.FormValue("query")]
		if !known {
			w.WriteHeader(http.StatusUnprocessableEntity)
			fmt.Fprint(w, `{"status": "error", "errorType": "execution", "error": "too many samples"}`)
			return
		}
		fmt.Fprintf(w, `{"status": "success", "data": {"resultType": "vector", "result": [%s]}}`, strings.Join(result, ","))
	}))
	defer prometheus.Close()
	defer http.DefaultClient.CloseIdleConnections()
	c, err := newPrometheusSource(prometheus.URL, store.New(store.NewMemory()))
	if err != nil {
		t.Fatal(err)
	}
	got, err := c.readServiceLoads(t.Context())
	want := map[string]sdk.PerColor[state.ServiceLoad]{"order": {
		Blue:  state.ServiceLoad{Requests: 12.5, Failed: 0.5, P99: 250 * time.Millisecond},
		Green: state.ServiceLoad{Requests: 100},
	}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if err == nil || !strings.Contains(err.Error(), "too many samples") {
		t.Errorf("a failed query: %v", err)
	}
	if asked != len(queries) {
		t.Errorf("%d queries, want %d", asked, len(queries))
	}
}
