package steps

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// A deployment by URL is an HTTP POST. If the server refuses it, the error contains the response.
func TestDeployByHTTP(t *testing.T) {
	var got record.Deployment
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
	d := record.Deployment{
		Channel: "checkout", Release: "r7", Color: sdk.Blue, Services: []string{"order"}, Stage: "production", Restore: true,
		Processes: []store.Restarting{{Service: "order", Host: "h1", PID: 7, Boot: "b1"}},
	}
	by := planDeployer{settings: plan.Deploy{URL: srv.URL}}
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

func TestDeployCommandGetsBatchInEnvironment(t *testing.T) {
	file := filepath.Join(t.TempDir(), "batch")
	p := store.Restarting{Service: "order", Host: "h1", PID: 7, Boot: "b1"}
	d := record.Deployment{Channel: "checkout", Color: sdk.Blue, Fence: 7, Processes: []store.Restarting{p, {Service: "payment", Host: "h2", Address: "10.0.0.2", PID: 8, Boot: "b2"}}}
	if err := (planDeployer{settings: plan.Deploy{Command: `printf %s "$BLUE_GREEN_FENCE $BLUE_GREEN_BATCH" >` + file}}).Deploy(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != "7 order h1 - 7 b1\npayment h2 10.0.0.2 8 b2" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestDeployerIsNotCalledAfterReleaseChanged(t *testing.T) {
	const text = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {command: none}\n"
	client := recordstore.Client{Store: store.New(store.NewMemory())}
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, text, "")
	_, err = client.Store.Create(t.Context(), "checkout", []string{"order"})
	if err := errors.Join(err, client.Save(t.Context(), rec), client.Apply(t.Context(), new(*rec), record.Change{Input: record.Pause})); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "deployed")
	err = (&fencedDeployer{client, rec, planDeployer{settings: plan.Deploy{Command: "touch " + file}}}).Deploy(t.Context(), record.Deployment{Color: sdk.Blue})
	if _, missing := os.Stat(file); !errors.Is(err, record.ErrChanged) || missing == nil {
		t.Errorf("got %v, deployed: %t; want %v and no deployment", err, missing == nil, record.ErrChanged)
	}
}
