package nacos

import (
	"context"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// publishRules puts channel "checkout" at a revision and the index into the server.
func publishRules(t testing.TB, srv *devstack.Server, revision int64) {
	t.Helper()
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: revision, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: 1, Green: 1}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	jitter := sdk.Duration(0)
	index := &sdk.Index{
		APIVersion: sdk.APIVersion, Revision: revision, Channels: map[string]int64{"checkout": revision},
		Owners: map[string]string{"order": "checkout"}, Settings: sdk.Settings{JitterMax: &jitter},
	}
	for dataID, doc := range map[string]interface{ Document() (string, error) }{sdk.ChannelDataID("checkout"): ch, catalog.Index: index} {
		text, err := doc.Document()
		if err != nil {
			t.Fatal(err)
		}
		if err := srv.Publish(sdk.Group, dataID, text); err != nil {
			t.Fatal(err)
		}
	}
}

// newClient returns a client for service order. Its shutdown closes the connection.
func newClient(t testing.TB, cfg Config, opts ...sdk.Option) *sdk.Client {
	t.Helper()
	id, err := sdk.IdentityFromEnv("order")
	if err != nil {
		t.Fatal(err)
	}
	n, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	c, err := sdk.NewClient(id, n, append([]sdk.Option{sdk.WithReporter(n.Reporter()), sdk.WithLastGoodFile(""), sdk.WithLogger(cfg.Logger)}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	c.OnShutdown(sdk.StopClients, "nacos", n.Close)
	return c
}

// startClient starts a client for service order, colour green.
func startClient(t testing.TB, cfg Config, opts ...sdk.Option) *sdk.Client {
	t.Helper()
	t.Setenv(sdk.EnvColor, "green")
	c := newClient(t, cfg, opts...)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := c.Shutdown(ctx); err != nil {
			t.Errorf("shutdown: %v", err)
		}
	})
	return c
}

func revision(c *sdk.Client) int64 {
	if ch := c.Rules().Channel("checkout"); ch != nil {
		return ch.Revision
	}
	return 0
}

func TestClientFollowsTheRulesAndReports(t *testing.T) {
	srv := devstack.RunT(t)
	publishRules(t, srv, 1)
	control := open(t, testConfig(t, srv))
	c := startClient(t, testConfig(t, srv))
	ctx := testContext(t)
	eventually.True(t, "revision 1", func() bool { return revision(c) == 1 })
	eventually.True(t, "the agent reports revision 1", func() bool {
		agents, err := control.Agents(ctx)
		if err != nil || len(agents) != 1 {
			return false
		}
		ch, _ := agents[0].Of("checkout")
		return agents[0].Identity.Boot == c.Identity().Boot && agents[0].Identity.Color == sdk.Green && ch.Converged == 1
	})
	publishRules(t, srv, 2)
	eventually.True(t, "revision 2", func() bool { return revision(c) == 2 })
	if err := c.Shutdown(ctx); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "no agent", func() bool {
		agents, err := control.Agents(ctx)
		return err == nil && len(agents) == 0
	})
}

// TestInitialRulesAreReadWithoutWaitingForPush: a starting process reads the rules directly. It does not wait for a push.
func TestInitialRulesAreReadWithoutWaitingForPush(t *testing.T) {
	srv := devstack.RunT(t)
	publishRules(t, srv, 1)
	srv.LosePushes(-1)
	srv.Stall("ConfigBatchListenRequest", time.Hour)
	defer srv.Stall("ConfigBatchListenRequest", 0)
	c := startClient(t, testConfig(t, srv), sdk.WithPollInterval(time.Hour))
	eventually.True(t, "revision 1", func() bool { return revision(c) == 1 })
}

func TestServerUnreachableAtStart(t *testing.T) {
	srv := devstack.RunT(t)
	srv.Refuse(true)
	c := startClient(t, testConfig(t, srv))
	publishRules(t, srv, 1)
	eventually.True(t, "loads fail", func() bool { return c.Stats().LoadErrors > 0 })
	srv.Refuse(false)
	eventually.True(t, "revision 1", func() bool { return revision(c) == 1 })
	eventually.True(t, "a report", func() bool { return len(srv.Instances(sdk.Group, "agent.order")) > 0 })
}

func TestServerRestart(t *testing.T) {
	srv := devstack.RunT(t)
	publishRules(t, srv, 1)
	c := startClient(t, testConfig(t, srv))
	eventually.True(t, "a report of revision 1", func() bool { return revision(c) == 1 && len(srv.Instances(sdk.Group, "agent.order")) > 0 })
	if err := srv.Restart(300 * time.Millisecond); err != nil {
		t.Fatal(err)
	}
	publishRules(t, srv, 2)
	eventually.True(t, "the report is back", func() bool { return len(srv.Instances(sdk.Group, "agent.order")) > 0 })
	eventually.True(t, "revision 2", func() bool { return revision(c) == 2 })
}

func TestLostPushesAreHealedByPolling(t *testing.T) {
	srv := devstack.RunT(t)
	publishRules(t, srv, 1)
	c := startClient(t, testConfig(t, srv), sdk.WithPollInterval(300*time.Millisecond))
	eventually.True(t, "revision 1", func() bool { return revision(c) == 1 })
	srv.LosePushes(-1)
	publishRules(t, srv, 2)
	eventually.True(t, "revision 2", func() bool { return revision(c) == 2 })
}

func TestManyPublishes(t *testing.T) {
	srv := devstack.RunT(t)
	publishRules(t, srv, 1)
	c := startClient(t, testConfig(t, srv), sdk.WithPollInterval(500*time.Millisecond))
	eventually.True(t, "revision 1", func() bool { return revision(c) == 1 })
	var mu sync.Mutex
	var got []int64
	cancel := c.Subscribe(func(r *sdk.Rules) {
		mu.Lock()
		defer mu.Unlock()
		got = append(got, r.Channel("checkout").Revision)
	})
	defer cancel()
	const last = 100
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for rev := int64(2); rev <= last; rev++ {
		<-tick.C
		publishRules(t, srv, rev)
	}
	eventually.True(t, "the last revision", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return got[len(got)-1] == last
	})
	mu.Lock()
	defer mu.Unlock()
	for i := 1; i < len(got); i++ {
		if got[i] < got[i-1] {
			t.Fatalf("revisions %v go back", got)
		}
	}
}

func TestSDKPackageDoesNotDependOnNacos(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "github.com/bluegreen-go/bluegreen/sdk").Output()
	if err != nil {
		t.Skipf("no go command: %v", err)
	}
	for dep := range strings.Lines(string(out)) {
		if strings.Contains(dep, "nacos") {
			t.Errorf("package sdk links %s", strings.TrimSpace(dep))
		}
	}
}
