package nacos

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	servers "github.com/bluegreen-go/bluegreen/integration/internal/shared"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// RunT starts a server for one test and stops it when the test ends. If the test has failed, it
// prints the server's logs. If the machine has no Java or Maven, it skips the test, or fails it
// with BLUEGREEN_REQUIRE_REAL=1.
func RunT(t testing.TB, opts ...Options) *Server {
	t.Helper()
	skipWithExternalServer(t)
	var o Options
	if len(opts) > 0 {
		o = opts[0]
	}
	s, err := Start(context.Background(), o)
	if err != nil {
		skipOrFail(t, err)
	}
	t.Cleanup(s.Stop)
	logOnFailure(t, s)
	return s
}

var sharedServer struct {
	once   sync.Once
	server *Server
	err    error
}

// Shared returns a server that several tests share. Under cmd/suites, all packages share it;
// otherwise, the tests of this binary do. The package's TestMain must use loopback.Shared or
// loopback.Main, which stops the server of this binary at the end. Tests must use unique service
// names and data IDs, and must not stop the server. A test that kills or restarts its server needs
// RunT.
//
// If [login.ExternalEnv] names a running server, Shared returns that one, and RunT skips its test.
func Shared(t testing.TB) *Server {
	t.Helper()
	if loopback.Private() { // an external server is unreachable
		skipWithExternalServer(t)
	}
	sharedServer.once.Do(func() {
		if sharedServer.server, sharedServer.err = findSharedServer(); sharedServer.server != nil || sharedServer.err != nil {
			return
		}
		sharedServer.server, sharedServer.err = Start(context.Background(), Options{})
		if sharedServer.err == nil {
			loopback.AtExit(sharedServer.server.Stop)
		}
	})
	if sharedServer.err != nil {
		skipOrFail(t, sharedServer.err)
	}
	logOnFailure(t, sharedServer.server)
	return sharedServer.server
}

// sharedServerInfo contains the data by which other processes find a server.
type sharedServerInfo struct {
	Port int
	Home string
}

// Describe writes the description of the server into a directory of package shared.
func (s *Server) Describe(folder string) error {
	return servers.WriteServerInfo(folder, "nacos", sharedServerInfo{s.port, s.homeDir})
}

// findSharedServer returns the server that another process has started, or nil if there is none.
func findSharedServer() (*Server, error) {
	if login.External != "" {
		return findExternalServer(context.Background())
	}
	var d sharedServerInfo
	found, err := servers.ReadServerInfo("nacos", &d)
	if !found {
		return nil, err
	}
	return &Server{opts: Options{Host: loopbackIP}, port: d.Port, homeDir: d.Home}, nil
}

func skipOrFail(t testing.TB, err error) {
	t.Helper()
	var missing *javabundle.MissingError
	if errors.As(err, &missing) && !javabundle.IsSkipForbidden() {
		t.Skipf("REAL NACOS NOT TESTED: %v\n(install the missing requirement and run `go test` in the integration directory again; set %s=1 to fail instead of skipping)", err, javabundle.ForbidSkipEnv)
	}
	t.Fatalf("failed to start Nacos: %v", err)
}

func logOnFailure(t testing.TB, s *Server) {
	t.Cleanup(func() {
		if t.Failed() && s.Home() != "" {
			t.Logf("last log lines of Nacos:\n%s", s.Logs(25))
		}
	})
}
