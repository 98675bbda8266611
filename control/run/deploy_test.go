package run

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A deployment by URL is an HTTP POST. If the server refuses it, the error contains the response.
func TestDeployByHTTP(t *testing.T) {
	var got Deployment
	refuse := false
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("%s %v: %v", r.Method, r.Header, err)
		}
		if refuse {
			http.Error(w, "the cluster is locked", http.StatusConflict)
		}
	}))
	defer srv.Close()
	d := Deployment{
		Channel: "checkout", Release: "r7", Color: sdk.Blue, Services: []string{"order"}, Stage: "production", Restore: true,
		Processes: []store.Restarting{{Service: "order", Host: "h1", PID: 7, Boot: "b1"}},
	}
	by := planDeployer{URL: srv.URL}
	if err := by.Deploy(t.Context(), d); err != nil || !reflect.DeepEqual(got, d) {
		t.Errorf("%v, the server got %+v, want %+v", err, got, d)
	}
	refuse = true
	err := by.Deploy(t.Context(), d)
	if err == nil || !strings.Contains(err.Error(), srv.URL) || !strings.Contains(err.Error(), "409 Conflict the cluster is locked") {
		t.Errorf("refused: %v", err)
	}
	srv.Close()
	if err := by.Deploy(t.Context(), d); err == nil {
		t.Error("nobody is there, and no error")
	}
}

func TestDeploymentWaitsForWorkThatHasRevokedTheCertificate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "close blue", Running)
		requests := w.clients["payment/blue"].Activity().Counter("checkout")
		requests.Begin(sdk.Blue)
		<-time.After(time.Minute)
		if w.runExpectingStatus(Failed); w.formatDeployLog() != "" {
			t.Errorf("deployed %s during a request", w.formatDeployLog())
		}
		requests.End(sdk.Blue)
		w.submitAndRun(Retry, Completed)
	})
}
