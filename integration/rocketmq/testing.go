package rocketmq

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	servers "github.com/bluegreen-go/bluegreen/integration/internal/shared"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
)

// RunT starts a server for one test and stops it when the test ends. If the test has failed, it
// prints the server's logs. If the machine has no Java or Maven, it skips the test, or fails it
// with BLUEGREEN_REQUIRE_REAL=1.
func RunT(t testing.TB, opts ...Options) *Server {
	t.Helper()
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

// Common returns the options of the server that Shared returns. Topics and groups exist only if a
// test or the module has created them.
func Common() Options {
	return Options{
		NoAutoTopics: true, NoAutoGroups: true, Proxy: !IsVersion4,
		DelayLevels: slices.Concat(slices.Repeat([]time.Duration{time.Second}, CommonDelayLevel-1),
			slices.Repeat([]time.Duration{CommonDelay}, CommonHourLevel-CommonDelayLevel), []time.Duration{time.Hour, time.Hour}),
		Properties: map[string]string{
			"enablePropertyFilter":     "true",
			"transactionCheckInterval": "1000", // milliseconds
		},
	}
}

// CommonDelay is the delay at level CommonDelayLevel. All lower levels have a delay of one second.
// The first retry of a message uses level 3. CommonHourLevel and the level above it have a delay of
// one hour.
const (
	CommonDelayLevel = 5
	CommonDelay      = 4 * time.Second
	CommonHourLevel  = 18
)

// Shared returns a server that several tests share. Under cmd/suites, all packages share it;
// otherwise, the tests of this binary do. The package's TestMain must use loopback.Shared or
// loopback.Main, which stops the server of this binary at the end. Tests must use unique topics and
// groups, and must not stop the server. A test that kills or restarts its server needs RunT.
func Shared(t testing.TB) *Server {
	t.Helper()
	sharedServer.once.Do(func() {
		if sharedServer.server, sharedServer.err = findSharedServer(); sharedServer.server != nil || sharedServer.err != nil {
			return
		}
		sharedServer.server, sharedServer.err = Start(context.Background(), Common())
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
	Names, Broker, Proxy int // ports
	Home                 string
}

// Describe writes the description of the server into a directory of package shared.
func (s *Server) Describe(folder string) error {
	return servers.WriteServerInfo(folder, "rocketmq", sharedServerInfo{s.nameServer.port, s.broker.port, s.proxyPort, s.homeDir})
}

// findSharedServer returns the server that another process has started, or nil if there is none.
func findSharedServer() (*Server, error) {
	var d sharedServerInfo
	found, err := servers.ReadServerInfo("rocketmq", &d)
	if !found {
		return nil, err
	}
	s := newServer(d.Home)
	s.nameServer.port, s.broker.port, s.proxyPort = d.Names, d.Broker, d.Proxy
	return s, nil
}

func skipOrFail(t testing.TB, err error) {
	t.Helper()
	var missing *javabundle.MissingError
	if errors.As(err, &missing) && !javabundle.IsSkipForbidden() {
		t.Skipf("REAL ROCKETMQ NOT TESTED: %v\n(install the missing requirement and run `go test` in the integration directory again; set %s=1 to fail instead of skipping)", err, javabundle.ForbidSkipEnv)
	}
	t.Fatalf("failed to start RocketMQ: %v", err)
}

func logOnFailure(t testing.TB, s *Server) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("last log lines of RocketMQ:\n%s", s.Logs(25))
		}
	})
}
