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
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	drainer "github.com/bluegreen-go/bluegreen/job/elasticjob"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testCluster contains two ElasticJob servers with separate addresses, and a drainer with a separate line
// to ZooKeeper.
type testCluster struct {
	t       *testing.T
	zoo     *zookeeper.Server // shared by all tests
	under   string            // the namespace
	person  *zk.Conn          // for checks, and for the actions of operators
	cluster *elasticjob.Cluster
	line    *loopback.Line // of the drainer
	blue    place
	green   place
	source  *sdk.MemorySource
	version int64
	d       *drainer.Drainer
}

const (
	// session is the longest session timeout that the ZooKeeper of the tests allows.
	session = 10 * time.Second
	// window is the time that the drainer gives a server to notice that it is disabled.
	window = 3 * time.Second
)

// place is the address of a server.
type place struct{ device, ip string }

// network returns the network of all tests. It contains a blue and a green server, and the lines of
// the drainer and of the tests.
var network = sync.OnceValues(func() (*loopback.Space, error) {
	space, err := loopback.NewSpace()
	if err == nil {
		loopback.AtExit(space.Close)
	}
	return space, err
})

var lines = sync.OnceValues(func() (all [4]*loopback.Line, err error) {
	space, err := network()
	for i := range all {
		if err == nil {
			all[i], err = space.Join()
		}
	}
	return all, err
})

// zoo is the ZooKeeper of all tests, which run one after another. It is nil until the first test.
var zoo *zookeeper.Server

func newTestCluster(t *testing.T, c elasticjob.Cluster) *testCluster {
	t.Helper()
	space, err := network()
	if err != nil {
		elasticjob.Unavailable(t, fmt.Errorf("its servers need addresses of their own: %w", err))
	}
	lines, err := lines()
	if err != nil {
		t.Fatal(err)
	}
	w := &testCluster{
		t: t, under: strings.ToLower(t.Name() + "-" + rand.Text()),
		line: lines[2], blue: place{"far1", lines[0].Addr()}, green: place{"far2", lines[1].Addr()},
	}
	c.ZooKeeper, c.Namespace, c.Session, c.Space = "127.0.0.1:2181", w.under, session, space
	w.cluster = elasticjob.New(t, c)
	if zoo == nil {
		if zoo, err = zookeeper.Start(t.Context(), zookeeper.Options{Space: space, Host: lines[3].Addr()}); err != nil {
			t.Fatalf("start ZooKeeper: %v", err)
		}
	}
	w.zoo = zoo
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("last lines of ZooKeeper:\n%s", w.zoo.Logs(25))
		}
	})
	if w.person, _, err = zk.Connect([]string{w.zoo.Addr()}, session, zk.WithLogInfo(false), zk.WithLogger(quiet{})); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.person.Close)
	if c.Digest != "" {
		if err := w.person.AddAuth("digest", []byte(c.Digest)); err != nil {
			t.Fatal(err)
		}
	}
	if w.source, err = sdk.NewMemorySource(); err != nil {
		t.Fatal(err)
	}
	return w
}

type quiet struct{}

func (quiet) Printf(string, ...any) {}

func (w *testCluster) config() drainer.Config {
	return drainer.Config{
		Servers: []string{w.line.Addr() + ":2181"}, Namespace: w.under, Digest: w.cluster.Digest,
		Window: window, Poll: 200 * time.Millisecond, SessionTimeout: session,
		ColorOf: func(ip string) sdk.Color {
			switch ip {
			case w.blue.ip:
				return sdk.Blue
			case w.green.ip:
				return sdk.Green
			}
			return sdk.Neutral
		},
	}
}

// startServers starts the leader and then the other server, and waits until both run shards. The
// leader of ElasticJob misses a server that joins during a resharding, so startServers requests
// another one until both have shards.
func (w *testCluster) startServers(leader, other place) (first, second *elasticjob.Node) {
	w.t.Helper()
	first = w.cluster.Run(w.t, leader.device, leader.ip)
	second = w.cluster.Run(w.t, other.device, other.ip)
	const request = "settle/leader/sharding/necessary"
	w.until("both servers have shards", func() bool {
		if _, stat := w.node(request); stat.Czxid != 0 {
			return false
		}
		if w.ownsShard(leader.ip) && w.ownsShard(other.ip) {
			return true
		}
		_, _ = w.person.Create("/"+w.under+"/"+request, nil, 0, zk.WorldACL(zk.PermAll)) // repeated if it fails
		return false
	})
	w.until("both servers run shards", func() bool {
		return len(w.starts(leader.ip, time.Time{})) > 0 && len(w.starts(other.ip, time.Time{})) > 0
	})
	return first, second
}

func (w *testCluster) ownsShard(ip string) bool {
	shards, _, _ := w.person.Children("/" + w.under + "/settle/sharding")
	return slices.ContainsFunc(shards, func(shard string) bool {
		owner, _ := w.node("settle/sharding/" + shard + "/instance")
		return strings.HasPrefix(owner, ip+"@-@")
	})
}

// drain starts the drainer for both colours.
func (w *testCluster) drain() {
	w.t.Helper()
	cfg := w.config()
	cfg.Logger = slog.New(slog.NewTextHandler(w.t.Output(), nil))
	var err error
	if w.d, err = drainer.Open(w.t.Context(), cfg); err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { w.end(w.d.Close) })
	for _, c := range sdk.Colors {
		client, err := sdk.NewClient(sdk.Identity{Service: "order", Color: c}, w.source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			w.t.Fatal(err)
		}
		w.t.Cleanup(func() { w.end(client.Shutdown) })
		if err := w.d.Follow(client); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *testCluster) end(f func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	if err := f(ctx); err != nil {
		w.t.Error(err)
	}
}

// stage publishes the stage of blue.
func (w *testCluster) stage(blue sdk.Stage) {
	w.t.Helper()
	w.version++
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: w.version, State: sdk.Active, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Blue: int(blue / sdk.Full), Green: 1}, Stage: sdk.PerColor[sdk.Stage]{Blue: blue, Green: sdk.Full},
	}
	text, err := ch.Document()
	if err != nil {
		w.t.Fatal(err)
	}
	w.source.Put(sdk.ChannelDataID("checkout"), text)
	ix := &sdk.Index{APIVersion: sdk.APIVersion, Revision: w.version + 1, Channels: map[string]int64{"checkout": w.version}}
	if text, err = ix.Document(); err != nil {
		w.t.Fatal(err)
	}
	w.source.Put(sdk.IndexDataID, text)
}

// until waits for a condition.
func (w *testCluster) until(what string, ok func() bool) {
	w.t.Helper()
	defer func() {
		if w.t.Failed() {
			w.t.Logf("%s: the drainer says %v", what, w.says())
		}
	}()
	eventually.True(w.t, what, ok)
}

func (w *testCluster) says() string {
	if w.d == nil {
		return "nothing"
	}
	s := w.d.Status()
	var all []string
	for _, j := range s.Jobs {
		all = append(all, j.String())
	}
	if s.Err != nil {
		all = append(all, s.Err.Error())
	}
	return strings.Join(all, "\n")
}

// job returns the drainer's status of a job for blue.
func (w *testCluster) job(name string) drainer.JobStatus {
	for _, j := range w.d.Status().Jobs {
		if j.Job == name && j.Color == sdk.Blue {
			return j
		}
	}
	return drainer.JobStatus{State: drainer.Unknown}
}

func (w *testCluster) awaits(what, job string, state drainer.State) drainer.JobStatus {
	w.t.Helper()
	var status drainer.JobStatus
	w.until(what+": "+job+" "+state.String(), func() bool { status = w.job(job); return status.State == state })
	return status
}

// node reads a node below a job.
func (w *testCluster) node(path string) (string, *zk.Stat) {
	data, stat, err := w.person.Get("/" + w.under + "/" + path)
	if err != nil {
		return err.Error(), &zk.Stat{}
	}
	return string(data), stat
}

// blueIs returns the condition that blue's server has the given status in the job settle.
func (w *testCluster) blueIs(status string) func() bool {
	return func() bool {
		got, _ := w.node("settle/servers/" + w.blue.ip)
		return got == status
	}
}

func (w *testCluster) set(path, data string) {
	w.t.Helper()
	if _, err := w.person.Set("/"+w.under+"/"+path, []byte(data), -1); err != nil {
		w.t.Fatal(err)
	}
}

// holds waits until blue runs an item. The run continues until it is released.
func (w *testCluster) holds(job string) {
	w.t.Helper()
	w.cluster.Hold(w.t, job, w.blue.ip)
	held := time.Now()
	w.until("blue runs "+job, func() bool {
		began := map[int]time.Time{} // runs without an end
		for _, l := range w.cluster.Log(w.t) {
			if l.IP == w.blue.ip && l.Start {
				began[l.Item] = l.At
			} else if l.IP == w.blue.ip {
				delete(began, l.Item)
			}
		}
		for _, at := range began {
			if at.After(held) || time.Since(held) > window { // an earlier run may be about to end
				return true
			}
		}
		return false
	})
}

// greenRunsAll reports whether green has run the given number of different items since a time.
func (w *testCluster) greenRunsAll(since time.Time, items int) bool {
	ran := map[int]bool{}
	for _, l := range w.cluster.Log(w.t) {
		if l.IP == w.green.ip && l.At.After(since) {
			ran[l.Item] = true
		}
	}
	return len(ran) == items
}

// starts returns the start times of runs on an address after a time.
func (w *testCluster) starts(ip string, after time.Time) (at []time.Time) {
	for _, l := range w.cluster.Log(w.t) {
		if l.Start && l.IP == ip && l.At.After(after) {
			at = append(at, l.At)
		}
	}
	return at
}
