package elasticjob_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/bluegreen-go/bluegreen/integration/elasticjob"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/zookeeper"
	drainer "github.com/bluegreen-go/bluegreen/internal/job/elasticjob"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testCluster contains two ElasticJob servers with separate addresses, and a drainer with a
// separate line to ZooKeeper.
type testCluster struct {
	t             *testing.T
	zooKeeper     *zookeeper.Server // shared by all tests
	namespace     string            // the namespace
	operatorConn  *zk.Conn          // for checks, and for the actions of operators
	cluster       *elasticjob.Cluster
	drainerLink   *loopback.Line // of the drainer
	blueServer    serverAddress
	greenServer   serverAddress
	ruleSource    *sdk.MemorySource
	rulesRevision int64
	drainer       *drainer.Drainer
}

const (
	// sessionTimeout is the longest session timeout that the ZooKeeper of the tests allows.
	sessionTimeout = 10 * time.Second
	// disableGracePeriod is the time that the drainer gives a server to notice that it is disabled.
	disableGracePeriod = 3 * time.Second
)

// serverAddress is the address of a server.
type serverAddress struct{ interfaceName, ip string }

// sharedNetwork returns the network of all tests. It contains a blue and a green server, and the
// links of the drainer and of the tests.
var sharedNetwork = sync.OnceValues(func() (*loopback.Space, error) {
	space, err := loopback.NewSpace()
	if err == nil {
		loopback.AtExit(space.Close)
	}
	return space, err
})

var sharedLinks = sync.OnceValues(func() (all [4]*loopback.Line, err error) {
	space, err := sharedNetwork()
	for i := range all {
		if err == nil {
			all[i], err = space.Join()
		}
	}
	return all, err
})

// sharedZooKeeper is the ZooKeeper of all tests, which run one after another. It is nil until the
// first test.
var sharedZooKeeper *zookeeper.Server

func newTestCluster(t *testing.T, c elasticjob.Cluster) *testCluster {
	t.Helper()
	space, err := sharedNetwork()
	if err != nil {
		elasticjob.Unavailable(t, fmt.Errorf("its servers need addresses of their own: %w", err))
	}
	lines, err := sharedLinks()
	if err != nil {
		t.Fatal(err)
	}
	w := &testCluster{
		t: t, namespace: strings.ToLower(t.Name() + "-" + rand.Text()),
		drainerLink: lines[2], blueServer: serverAddress{"far1", lines[0].Addr()}, greenServer: serverAddress{"far2", lines[1].Addr()},
	}
	c.ZooKeeper, c.Namespace, c.Session, c.Space = "127.0.0.1:2181", w.namespace, sessionTimeout, space
	w.cluster = elasticjob.New(t, c)
	if sharedZooKeeper == nil {
		if sharedZooKeeper, err = zookeeper.Start(t.Context(), zookeeper.Options{Space: space, Host: lines[3].Addr()}); err != nil {
			t.Fatalf("start ZooKeeper: %v", err)
		}
	}
	w.zooKeeper = sharedZooKeeper
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("last lines of ZooKeeper:\n%s", w.zooKeeper.Logs(25))
		}
	})
	if w.operatorConn, _, err = zk.Connect([]string{w.zooKeeper.Addr()}, sessionTimeout, zk.WithLogInfo(false), zk.WithLogger(discardLogger{})); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.operatorConn.Close)
	if c.Digest != "" {
		if err := w.operatorConn.AddAuth("digest", []byte(c.Digest)); err != nil {
			t.Fatal(err)
		}
	}
	if w.ruleSource, err = sdk.NewMemorySource(); err != nil {
		t.Fatal(err)
	}
	return w
}

type discardLogger struct{}

func (discardLogger) Printf(string, ...any) {}

func (w *testCluster) drainerConfig() drainer.Config {
	return drainer.Config{
		Servers: []string{w.drainerLink.Addr() + ":2181"}, Namespace: w.namespace, Digest: w.cluster.Digest,
		Window: disableGracePeriod, Poll: 200 * time.Millisecond, SessionTimeout: sessionTimeout,
		ColorOf: func(ip string) sdk.Color {
			switch ip {
			case w.blueServer.ip:
				return sdk.Blue
			case w.greenServer.ip:
				return sdk.Green
			}
			return sdk.Neutral
		},
	}
}

// startServers starts the leader and then the other server, and waits until both run shards. The
// leader of ElasticJob misses a server that joins during a resharding, so startServers requests
// another one until both have shards.
func (w *testCluster) startServers(leader, other serverAddress) (first, second *elasticjob.Node) {
	w.t.Helper()
	first = w.cluster.Run(w.t, leader.interfaceName, leader.ip)
	second = w.cluster.Run(w.t, other.interfaceName, other.ip)
	const request = "settle/leader/sharding/necessary"
	w.awaitCondition("both servers have shards", func() bool {
		if _, stat := w.readZNode(request); stat.Czxid != 0 {
			return false
		}
		if w.ownsShard(leader.ip) && w.ownsShard(other.ip) {
			return true
		}
		_, _ = w.operatorConn.Create("/"+w.namespace+"/"+request, nil, 0, zk.WorldACL(zk.PermAll)) // repeated if it fails
		return false
	})
	w.awaitCondition("both servers run shards", func() bool {
		return len(w.runStartTimes(leader.ip, time.Time{})) > 0 && len(w.runStartTimes(other.ip, time.Time{})) > 0
	})
	return first, second
}

func (w *testCluster) ownsShard(ip string) bool {
	shards, _, _ := w.operatorConn.Children("/" + w.namespace + "/settle/sharding")
	return slices.ContainsFunc(shards, func(shard string) bool {
		owner, _ := w.readZNode("settle/sharding/" + shard + "/instance")
		return strings.HasPrefix(owner, ip+"@-@")
	})
}

// startDrainer starts the drainer for both colours.
func (w *testCluster) startDrainer() {
	w.t.Helper()
	cfg := w.drainerConfig()
	cfg.Logger = slog.New(slog.NewTextHandler(w.t.Output(), nil))
	var err error
	if w.drainer, err = drainer.Open(w.t.Context(), cfg); err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { w.closeWithTimeout(w.drainer.Close) })
	for _, c := range sdk.Colors {
		client, err := sdk.NewClient(sdk.Identity{Service: "order", Color: c}, w.ruleSource, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			w.t.Fatal(err)
		}
		w.t.Cleanup(func() { w.closeWithTimeout(client.Shutdown) })
		if err := w.drainer.Follow(client); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *testCluster) closeWithTimeout(f func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	if err := f(ctx); err != nil {
		w.t.Error(err)
	}
}

// publishBlueStage publishes the stage of blue.
func (w *testCluster) publishBlueStage(blue sdk.Stage) {
	w.t.Helper()
	w.rulesRevision++
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: w.rulesRevision, State: sdk.Active, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Blue: int(blue / sdk.Full), Green: 1}, Stage: sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full},
	}
	text, err := ch.Document()
	if err != nil {
		w.t.Fatal(err)
	}
	w.ruleSource.Put(sdk.ChannelDataID("checkout"), text)
	ix := &sdk.Index{APIVersion: sdk.APIVersion, Revision: w.rulesRevision + 1, Channels: map[string]int64{"checkout": w.rulesRevision}}
	if text, err = ix.Document(); err != nil {
		w.t.Fatal(err)
	}
	w.ruleSource.Put(catalog.Index, text)
}

// awaitCondition waits for a condition.
func (w *testCluster) awaitCondition(what string, ok func() bool) {
	w.t.Helper()
	defer func() {
		if w.t.Failed() {
			w.t.Logf("%s: the drainer says %v", what, w.drainerStatusText())
		}
	}()
	eventually.True(w.t, what, ok)
}

func (w *testCluster) drainerStatusText() string {
	if w.drainer == nil {
		return "nothing"
	}
	s := w.drainer.Status()
	var all []string
	for _, j := range s.Jobs {
		all = append(all, j.String())
	}
	if s.Err != nil {
		all = append(all, s.Err.Error())
	}
	return strings.Join(all, "\n")
}

// blueJobStatus returns the drainer's status of a job for blue.
func (w *testCluster) blueJobStatus(name string) drainer.JobStatus {
	for _, j := range w.drainer.Status().Jobs {
		if j.Job == name && j.Color == sdk.Blue {
			return j
		}
	}
	return drainer.JobStatus{State: drainer.Unknown}
}

func (w *testCluster) awaitJobState(what, job string, state drainer.State) drainer.JobStatus {
	w.t.Helper()
	var status drainer.JobStatus
	w.awaitCondition(what+": "+job+" "+state.String(), func() bool { status = w.blueJobStatus(job); return status.State == state })
	return status
}

// readZNode reads a node below a job.
func (w *testCluster) readZNode(path string) (string, *zk.Stat) {
	data, stat, err := w.operatorConn.Get("/" + w.namespace + "/" + path)
	if err != nil {
		return err.Error(), &zk.Stat{}
	}
	return string(data), stat
}

// blueHasStatus returns the condition that blue's server has the given status in the job settle.
func (w *testCluster) blueHasStatus(status string) func() bool {
	return func() bool {
		got, _ := w.readZNode("settle/servers/" + w.blueServer.ip)
		return got == status
	}
}

func (w *testCluster) writeZNode(path, data string) {
	w.t.Helper()
	if _, err := w.operatorConn.Set("/"+w.namespace+"/"+path, []byte(data), -1); err != nil {
		w.t.Fatal(err)
	}
}

// blockRunOnBlue waits until blue runs an item. The run continues until it is released.
func (w *testCluster) blockRunOnBlue(job string) {
	w.t.Helper()
	w.cluster.Hold(w.t, job, w.blueServer.ip)
	held := time.Now()
	w.awaitCondition("blue runs "+job, func() bool {
		began := map[int]time.Time{} // runs without an end
		for _, l := range w.cluster.Log(w.t) {
			if l.IP == w.blueServer.ip && l.Start {
				began[l.Item] = l.At
			} else if l.IP == w.blueServer.ip {
				delete(began, l.Item)
			}
		}
		for _, at := range began {
			if at.After(held) || time.Since(held) > disableGracePeriod { // an earlier run may be about to end
				return true
			}
		}
		return false
	})
}

// hasGreenRunAllShards reports whether green has run the given number of different items since a time.
func (w *testCluster) hasGreenRunAllShards(since time.Time, items int) bool {
	ran := map[int]bool{}
	for _, l := range w.cluster.Log(w.t) {
		if l.IP == w.greenServer.ip && l.At.After(since) {
			ran[l.Item] = true
		}
	}
	return len(ran) == items
}

// runStartTimes returns the start times of runs on an address after a time.
func (w *testCluster) runStartTimes(ip string, after time.Time) (at []time.Time) {
	for _, l := range w.cluster.Log(w.t) {
		if l.Start && l.IP == ip && l.At.After(after) {
			at = append(at, l.At)
		}
	}
	return at
}
