// Package throttled_test tests a real Nacos that limits the rate of requests, and whose logins are slow.
package throttled_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosconformance"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

func TestMain(m *testing.M) { os.Exit(loopback.Main(m, nacos.Prepare)) }

func TestThrottledNacos(t *testing.T) {
	s := nacos.RunT(t, nacos.Options{
		RateLimits: &nacos.RateLimits{Changes: 5, Reads: 5},
		Properties: map[string]string{"nacos.core.auth.caching.enabled": "false"}, // so that new roles apply at once
	}.WithLogin(5*time.Hour))
	server := *constant.NewServerConfig(s.Host(), uint64(s.Port()))
	t.Run("refusals", func(t *testing.T) { nacosconformance.RunRefusals(t, server, nacos.Admin, nacos.AdminPassword) })
	t.Run("slow logins", func(t *testing.T) {
		const delay = 2500 * time.Millisecond
		nacosconformance.RunSlowLogins(t, delayLogins(t, s, delay), nacos.Admin, nacos.AdminPassword, delay)
	})
	logins := &journey.Logins{GrantRole: s.GrantRole, Password: nacos.UserPassword}
	journey.RunWithLogins(t, journey.Servers{Nacos: s.Addr()}, logins, []journey.Row{journey.ThrottledRow()})
}

// delayLogins returns the address of a proxy in front of the HTTP port, because Nacos has no setting for slow logins.
func delayLogins(t *testing.T, s *nacos.Server, delay time.Duration) constant.ServerConfig {
	const grpcPortOffset = 1000
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Addr()})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// real clock: the login must take longer than a timeout of nacos-sdk-go.
		if !strings.HasSuffix(r.URL.Path, "/login") || pause.For(r.Context(), delay) {
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(proxy.Close)
	port := proxy.Listener.Addr().(*net.TCPAddr).Port
	return *constant.NewServerConfig(s.Host(), uint64(port), constant.WithGrpcPort(uint64(s.Port()+grpcPortOffset)))
}
