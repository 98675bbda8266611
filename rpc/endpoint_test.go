package rpc_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// A process finds the registry and the rules through the address server in dubbo-go's
// configuration, even if that server is unavailable at the start.
func TestAddressServerUnavailableAtStart(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	var available atomic.Bool
	addresses := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		if !available.Load() {
			out.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(out, w.nacosServer.Addr())
	}))
	t.Cleanup(addresses.Close)
	unused := fmt.Sprint("127.0.0.1:", freeport.New(t)) // dubbo-go requires an address, and ignores it
	cfg := w.configFromFile("order", "blue", nil, nacosRegistryYAML(unused, dubbotest.Interface)+", params: {endpoint: '"+addresses.Listener.Addr().String()+"'}")
	n := dubbotest.Spawn(t, cfg)
	eventually.True(t, "the process notices the outage", func() bool {
		return strings.Contains(n.Log(), "waiting for the address server") || strings.Contains(n.Log(), "the traffic rules are not loaded")
	})
	available.Store(true)
	eventually.True(t, "the process registers by the rules", func() bool {
		list := w.nacosServer.Instances("DEFAULT_GROUP", "providers:x.order::")
		return len(list) == 1 && list[0].Enable && list[0].Weight == 100
	})
}
