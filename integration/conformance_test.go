package integration_test

import (
	"context"
	"net"
	"os"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/integration/internal/proxy"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosconformance"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// realNacos is a server behind a proxy.
type realNacos struct {
	*nacos.Server
	proxy             *proxy.Proxy
	proxyServerConfig constant.ServerConfig // the proxy's address
}

func (n realNacos) runWhileDisconnected(_ testing.TB, during func()) {
	n.proxy.Cut()
	defer n.proxy.Resume()
	during()
}

func (n realNacos) restart(t testing.TB) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*eventually.Limit)
	defer cancel()
	addr := n.Addr()
	if err := n.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	if n.Addr() != addr {
		t.Errorf("address after Restart %s, want %s", n.Addr(), addr)
	}
}

// TestNacosConformance runs the suites of the devstack's Nacos with a real server. If the two behave
// differently, one of the suites fails.
func TestNacosConformance(t *testing.T) {
	t.Parallel()                                                    // the tests mostly wait, for separate servers
	s := nacos.RunT(t, nacos.Options{Properties: map[string]string{ // instead of one minute
		"nacos.naming.clean.expired-metadata.expired-time": "15000",
		"nacos.naming.clean.expired-metadata.interval":     "1000",
	}})
	p, port, err := proxy.StartForNacos(s.Host(), s.Port())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	n := realNacos{s, p, *constant.NewServerConfig("127.0.0.1", uint64(port))}
	target := nacosconformance.Target{Servers: []constant.ServerConfig{n.proxyServerConfig}, Admin: nacosconformance.HTTPAdmin(s.Addr()), HTTP: s.Addr(), Cut: n.runWhileDisconnected}
	if soak.On() { // the suites faults and jobs restart Nacos in every run
		target.Restart = n.restart
	}
	t.Run("conformance", func(t *testing.T) { nacosconformance.Run(t, target) })
	t.Run("coordinator", func(t *testing.T) { testJobCoordinator(t, n) })
	t.Run("stop", func(t *testing.T) { testStopLeavesNoProcessOrFiles(t, s) })
}

// testStopLeavesNoProcessOrFiles checks that a killed or stopped server leaves no process or files
// behind. The suites jobs and faults check that a killed server can start again with its data.
func testStopLeavesNoProcessOrFiles(t *testing.T, s *nacos.Server) {
	s.Kill()
	if c, err := net.DialTimeout("tcp", s.Addr(), time.Second); err == nil {
		c.Close()
		t.Error("the port answers after Kill")
	}
	s.Stop()
	s.Stop()
	if err := s.Restart(t.Context()); err == nil {
		t.Error("Restart after Stop = nil, want an error")
	}
	if left, _ := os.ReadDir(s.Home()); len(left) > 0 {
		t.Errorf("left after Stop: %v", left)
	}
}
