package integration_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/coordtest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// openCoordinator returns the coordinator of another process.
func openCoordinator(t testing.TB, cfg sdknacos.Config) *jobnacos.Coordinator {
	t.Helper()
	cfg.Logger = slog.New(slog.DiscardHandler)
	c, err := jobnacos.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := c.Close(ctx); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return c
}

// testJobCoordinator runs the common suite for coordinators with job/nacos. The in-memory coordinator
// and the devstack pass the same suite.
func testJobCoordinator(t *testing.T, n realNacos) {
	cfg := sdknacos.Config{Address: net.JoinHostPort(n.proxyServerConfig.IpAddr, strconv.FormatUint(n.proxyServerConfig.Port, 10)), Username: login.User, Password: login.Password}
	t.Run("one address", func(t *testing.T) { testMembersWithSameAddress(t, cfg) })
	t.Run("missing namespace", func(t *testing.T) { testMissingNamespace(t, cfg) })
	t.Run("jobs", func(t *testing.T) { testJobsWithoutMembersAreOmitted(t, cfg) })
	target := coordtest.Target{Open: func(t testing.TB) job.Coordinator { return openCoordinator(t, cfg) }, Cut: n.runWhileDisconnected}
	if soak.On() { // the suite jobs crashes Nacos in every run
		target.Restart = n.restart
	}
	coordtest.Run(t, target)
}

// testMembersWithSameAddress covers two processes on a host that get the same port number. The
// number has no meaning, so both must be listed.
func testMembersWithSameAddress(t *testing.T, cfg sdknacos.Config) {
	const first, second = "process-118", "process-408"
	if a, b := naming.Port(first, 1), naming.Port(second, 1); a != b {
		t.Fatalf("ports %d and %d, want two IDs with the same", a, b)
	}
	coordtest.CheckSharedMemberList(t, openCoordinator(t, cfg), openCoordinator(t, cfg), job.Member{ID: first}, job.Member{ID: second})
}

// testJobsWithoutMembersAreOmitted checks that Jobs omits services without members, although Nacos
// still lists them.
func testJobsWithoutMembersAreOmitted(t *testing.T, cfg sdknacos.Config) {
	c, ctx := openCoordinator(t, cfg), t.Context()
	leave, err := c.Join(ctx, "billing", job.Member{ID: "a"})
	if err != nil {
		t.Fatal(err)
	}
	listed := func(want bool) {
		t.Helper()
		eventually.True(t, fmt.Sprintf("billing is among the jobs: %t", want), func() bool {
			got, err := c.Jobs(ctx)
			return err == nil && slices.Contains(got, "billing") == want
		})
	}
	listed(true)
	if err := leave(ctx); err != nil {
		t.Fatal(err)
	}
	listed(false)
}

// testMissingNamespace covers a namespace that was never created. Nacos treats it as an empty one.
func testMissingNamespace(t *testing.T, cfg sdknacos.Config) {
	cfg.Namespace = "nowhere"
	coordtest.CheckSharedMemberList(t, openCoordinator(t, cfg), openCoordinator(t, cfg), job.Member{ID: "a"}, job.Member{ID: "b"})
}
