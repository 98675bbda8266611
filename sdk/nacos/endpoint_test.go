package nacos

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// If the address server is unavailable when a client of nacos-sdk-go starts, that client never
// connects. It must be created again.
func TestAddressServerUnavailableAtStart(t *testing.T) {
	srv := devstack.RunT(t)
	var available atomic.Bool
	addresses := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/nacos/serverlist" || !available.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		_, _ = fmt.Fprintln(w, srv.Addr())
	}))
	t.Cleanup(addresses.Close)
	cfg := testConfig(t, srv)
	cfg.Address, cfg.Endpoint = "", strings.TrimPrefix(addresses.URL, "http://")
	n, ctx := open(t, cfg), testContext(t)
	if err := srv.Publish(sdk.Group, "doc", "text"); err != nil {
		t.Fatal(err)
	}
	if got, err := n.Load(ctx, "doc"); err == nil || !strings.Contains(err.Error(), "address server") {
		t.Errorf("Load = %q, %v, want an error that names the address server", got, err)
	}
	if _, err := n.Agents(ctx); err == nil {
		t.Error("Agents = nil without a server")
	}
	available.Store(true)
	eventually.NoError(t, "the document is read", func() error {
		_, err := n.Load(ctx, "doc")
		return err
	})
	eventually.NoError(t, "agents are read", func() error {
		_, err := n.Agents(ctx)
		return err
	})
}

func TestRefusedReportQueryIsAnError(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	report := sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "b1"}, Seq: 1}
	if err := n.Report(ctx, report); err != nil {
		t.Fatal(err)
	}
	for _, request := range []string{"ServiceListRequest", "ServiceQueryRequest"} {
		srv.Control(request, func(devstack.Request) (bool, error) { return false, devstack.ErrForbidden })
		if list, err := n.Agents(ctx); refusal.CauseOf(err) != refusal.NoRights {
			t.Errorf("%s is refused: Agents = %v, %v, want a missing permission", request, list, err)
		}
		srv.Control(request, nil)
	}
	if list, err := n.Agents(ctx); len(list) != 1 || err != nil {
		t.Errorf("Agents = %v, %v, want the report", list, err)
	}
}

func TestAddressNeedsNoAddressServer(t *testing.T) {
	addresses := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(addresses.Close)
	cfg := testConfig(t, devstack.RunT(t))
	cfg.Endpoint = addresses.Listener.Addr().String()
	if _, err := open(t, cfg).configClient.Get(testContext(t)); err != nil {
		t.Error(err)
	}
}
