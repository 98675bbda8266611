package elasticjob_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/integration/elasticjob"
	drainer "github.com/bluegreen-go/bluegreen/internal/job/elasticjob"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestDrainRestartAndReenableServer runs a release with real ElasticJob servers. The servers
// themselves log their runs.
func TestDrainRestartAndReenableServer(t *testing.T) {
	w := newTestCluster(t, elasticjob.Cluster{Jobs: "settle,4,0/1 * * * * ?"})
	_, blue := w.startServers(w.greenServer, w.blueServer)
	w.startDrainer()
	w.publishBlueStage(sdk.Full)

	// Drain blue during a run.
	w.blockRunOnBlue("settle")
	w.publishBlueStage(sdk.Registered)
	w.awaitCondition("blue is disabled", w.blueHasStatus("DISABLED"))
	_, stat := w.readZNode("settle/servers/" + w.blueServer.ip)
	disabled := time.UnixMilli(stat.Mtime)
	running := w.awaitJobState("in the middle of a run", "settle", drainer.Draining)
	if running.Running == 0 || running.Reasons[0].Item < 0 || !strings.HasPrefix(running.Reasons[0].Node, w.blueServer.ip+"@-@") {
		t.Errorf("in the middle of a run: got %s, want item and node", running)
	}
	// real clock: the job must stay in this state for longer than the quiet window of the drainer.
	for end := time.Now().Add(disableGracePeriod + time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if s := w.blueJobStatus("settle"); s.State != drainer.Draining {
			t.Fatalf("while it runs: got %s", s)
		}
	}
	w.cluster.Let(t, "settle", w.blueServer.ip)
	let := time.Now()
	w.awaitJobState("after the run", "settle", drainer.Drained)
	drained := time.Now()
	for _, l := range w.cluster.Log(t) {
		if l.IP == w.blueServer.ip && !l.Start && l.At.After(let) && l.At.After(drained.Add(-disableGracePeriod)) {
			t.Errorf("an item ended at %s, and blue was drained at %s", l.At, drained)
		}
	}
	t.Logf("MEASURED: drained %s after the run's end", drained.Sub(let).Round(time.Millisecond))
	w.checkNoRunsAfterDisable(disabled)
	w.awaitCondition("green runs all", func() bool { return w.hasGreenRunAllShards(drained, 4) })

	blue = testRestartWhileDrained(w, blue)
	testZooKeeperOutage(w)
	testReenableBlue(w, blue)
}

// checkNoRunsAfterDisable fails the test if blue has started a shard although its server was
// disabled. Until ZooKeeper has notified the server, it may start one more.
func (w *testCluster) checkNoRunsAfterDisable(disabled time.Time) {
	w.t.Helper()
	late := w.runStartTimes(w.blueServer.ip, disabled)
	w.t.Logf("MEASURED: %d starts after the server was disabled", len(late))
	if len(w.runStartTimes(w.blueServer.ip, disabled.Add(disableGracePeriod))) > 0 {
		w.t.Errorf("started at %v, and disabled at %s", late, disabled)
	}
}

// testRestartWhileDrained deploys blue while it is drained. A new server is enabled until the
// drainer has seen it, so it may start a shard before that.
func testRestartWhileDrained(w *testCluster, blue *elasticjob.Node) *elasticjob.Node {
	t := w.t
	t.Helper()
	var windows []string
	for range soak.Pick(1, 10) {
		blue.Stop()
		stopped := time.Now()
		blue = w.cluster.Launch(t, w.blueServer.interfaceName, w.blueServer.ip)
		joined := w.awaitNewBlueInstance(stopped)
		w.awaitCondition("disabled again", func() bool {
			s, stat := w.readZNode("settle/servers/" + w.blueServer.ip)
			return s == "DISABLED" && time.UnixMilli(stat.Mtime).After(stopped)
		})
		_, stat := w.readZNode("settle/servers/" + w.blueServer.ip)
		disabled := time.UnixMilli(stat.Mtime)
		windows = append(windows, fmt.Sprint(disabled.Sub(joined)))
		blue.Ready(t)
		w.awaitJobState("after a restart", "settle", drainer.Drained) // also before the next stop, which would leave a mark of a run
		w.checkNoRunsAfterDisable(disabled)
	}
	t.Logf("MEASURED: from joining to being disabled: %v", windows)
	return blue
}

// awaitNewBlueInstance waits until blue has registered a new instance. It returns the time of the
// registration.
func (w *testCluster) awaitNewBlueInstance(after time.Time) (at time.Time) {
	w.t.Helper()
	w.awaitCondition("blue joins", func() bool {
		ids, _, _ := w.operatorConn.Children("/" + w.namespace + "/settle/instances")
		for _, id := range ids {
			if _, stat := w.readZNode("settle/instances/" + id); strings.HasPrefix(id, w.blueServer.ip) && time.UnixMilli(stat.Ctime).After(after) {
				at = time.UnixMilli(stat.Ctime)
			}
		}
		return !at.IsZero()
	})
	return at
}

// testZooKeeperOutage disconnects ZooKeeper from the drainer first, and then from all clients.
func testZooKeeperOutage(w *testCluster) {
	t := w.t
	t.Helper()
	if err := w.drainerLink.Blackhole(); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	w.awaitJobState("in a black hole", "settle", drainer.Unknown)
	t.Logf("MEASURED: unknown %s after the line was cut", time.Since(began).Round(time.Millisecond))
	if err := w.drainerLink.Resume(); err != nil {
		t.Fatal(err)
	}
	w.awaitJobState("back", "settle", drainer.Drained)

	joined := time.Now()
	w.zooKeeper.Kill()
	if err := w.zooKeeper.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.awaitNewBlueInstance(joined) // blue writes its previous status again and then registers
	w.awaitJobState("after ZooKeeper's restart", "settle", drainer.Drained)
}

// testReenableBlue returns blue to stage full, and repeats this after an operator has disabled it.
func testReenableBlue(w *testCluster, blue *elasticjob.Node) {
	t := w.t
	t.Helper()
	opened := time.Now()
	w.publishBlueStage(sdk.Full)
	enabled := w.blueHasStatus("ENABLED")
	w.awaitCondition("blue is enabled", enabled)
	w.awaitCondition("blue runs again", func() bool { return len(w.runStartTimes(w.blueServer.ip, opened)) > 0 })

	w.writeZNode("settle/servers/"+w.blueServer.ip, "DISABLED") // by an operator
	w.publishBlueStage(sdk.Out)
	w.awaitJobState("disabled by a person", "settle", drainer.Drained)
	w.publishBlueStage(sdk.Full)
	w.awaitJobState("disabled by a person", "settle", drainer.Active)
	if enabled() {
		t.Errorf("%s was disabled by a person, and is enabled", blue.IP)
	}
}

// TestServerKilledDuringRunBlocksDrain covers a server that is killed during a run. Its mark
// remains until an operator clears it.
func TestServerKilledDuringRunBlocksDrain(t *testing.T) {
	w := newTestCluster(t, elasticjob.Cluster{Jobs: "settle,2,0/1 * * * * ?,failover", Digest: "ann:secret"})
	_, blue := w.startServers(w.greenServer, w.blueServer)
	open := w.drainerConfig()
	for _, wrong := range []struct {
		change func(*drainer.Config)
		want   string
	}{
		{func(c *drainer.Config) { c.Namespace = "job" }, `namespace "job": no such namespace; existing namespaces: `},
		{func(c *drainer.Config) { c.Digest = "" }, "not authenticated"},
		{func(c *drainer.Config) { c.Servers = []string{w.drainerLink.Addr() + ":1"} }, "refused"},
	} {
		cfg := open
		wrong.change(&cfg)
		if _, err := drainer.Open(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), wrong.want) {
			t.Errorf("got %v, want %q", err, wrong.want)
		}
	}
	w.startDrainer()
	w.publishBlueStage(sdk.Full)
	w.blockRunOnBlue("settle")
	w.publishBlueStage(sdk.Registered)
	w.awaitJobState("in the middle of a run", "settle", drainer.Draining)
	blue.Kill()
	stuck := w.awaitJobState("killed", "settle", drainer.Stuck)
	t.Logf("MEASURED: %s", stuck)
	if r := stuck.Reasons[0]; r.Item < 0 || !strings.HasPrefix(r.Node, w.blueServer.ip+"@-@") {
		t.Errorf("got %s, want item and node", stuck)
	}
	if err := w.drainer.Clear("settle", stuck.Reasons[0].Item); err != nil {
		t.Error(err)
	}
	w.awaitJobState("cleared", "settle", drainer.Drained)
	cleared := time.Now()
	w.awaitCondition("green runs all", func() bool { return w.hasGreenRunAllShards(cleared, 2) })
}

// TestShardsMoveDespiteSlowLeader covers a leader that notices late that it is disabled. ElasticJob
// then does not assign its items to other servers. The next leader then misses the end of the
// drain.
func TestShardsMoveDespiteSlowLeader(t *testing.T) {
	w := newTestCluster(t, elasticjob.Cluster{Jobs: "settle,4,0/1 * * * * ?"})
	blue, _ := w.startServers(w.blueServer, w.greenServer)
	w.startDrainer()
	w.publishBlueStage(sdk.Full)
	resume := blue.Pause()
	defer resume()
	w.publishBlueStage(sdk.Registered)
	w.awaitCondition("blue is disabled", w.blueHasStatus("DISABLED"))
	time.Sleep(700 * time.Millisecond) // real clock: the Java process pauses, as in a garbage collection
	resume()
	resumed := time.Now()
	w.awaitCondition("green runs all", func() bool { return w.hasGreenRunAllShards(resumed, 4) })
	t.Logf("MEASURED: green runs all items %s after the pause", time.Since(resumed).Round(time.Millisecond))

	finish := w.stallResharding()
	w.publishBlueStage(sdk.Full)
	w.awaitCondition("blue is enabled", w.blueHasStatus("ENABLED"))
	enabled := time.Now()
	finish()
	w.awaitCondition("blue runs again", func() bool { return len(w.runStartTimes(w.blueServer.ip, enabled)) > 0 })
}

// stallResharding makes the leader read the servers and then wait for a run, until finish is called.
func (w *testCluster) stallResharding() (finish func()) {
	w.t.Helper()
	job, acl := "/"+w.namespace+"/settle/", zk.WorldACL(zk.PermAll)
	owner, _ := w.readZNode("settle/sharding/0/instance")
	w.awaitCondition("resharding is requested during a run", func() bool {
		_, err := w.operatorConn.Multi(
			&zk.CreateRequest{Path: job + "sharding/0/running", Data: []byte(owner), Acl: acl},
			&zk.CreateRequest{Path: job + "leader/sharding/necessary", Acl: acl},
		)
		return err == nil
	})
	// A slower leader sees the enabled server, and the test passes too.
	time.Sleep(1500 * time.Millisecond)                                       // real clock: a trigger time of the Java process must pass
	return func() { _ = w.operatorConn.Delete(job+"sharding/0/running", -1) } // a real run may have removed the mark
}

// TestCloseLeaksNoGoroutines checks that a drainer leaves no goroutines behind, also if ZooKeeper
// does not respond.
func TestCloseLeaksNoGoroutines(t *testing.T) {
	w := newTestCluster(t, elasticjob.Cluster{})
	if _, err := w.operatorConn.Create("/"+w.namespace, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	before := goleak.IgnoreCurrent()
	for _, silent := range []bool{false, true} {
		d, err := drainer.Open(t.Context(), w.drainerConfig())
		if err != nil {
			t.Fatal(err)
		}
		if silent {
			if err := w.drainerLink.Blackhole(); err != nil {
				t.Fatal(err)
			}
		}
		began := time.Now()
		w.closeWithTimeout(d.Close)
		t.Logf("MEASURED: closed after %s; silent: %t", time.Since(began).Round(time.Millisecond), silent)
		leakcheck.VerifyNone(t, before)
	}
	if err := w.drainerLink.Resume(); err != nil {
		t.Fatal(err)
	}
}
