package elasticjob

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testCluster is an ElasticJob cluster with rules and a drainer that controls both colours, in fake time.
type testCluster struct {
	t        *testing.T
	zk       *fakeZooKeeper
	source   *store.Memory
	revision int64
	drainer  *Drainer
	clients  sdk.PerColor[*sdk.Client]
	log      logBuffer
}

// logBuffer collects the log.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// readAndReset returns the log since the last call.
func (l *logBuffer) readAndReset() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.text.Reset()
	return l.text.String()
}

func newTestCluster(t *testing.T, change ...func(*Config)) *testCluster {
	t.Helper()
	w := &testCluster{t: t, zk: newFakeZooKeeper(), source: store.NewMemory()}
	w.zk.put("/ns", "", 0)
	w.zk.put("/ns/settle/config", "monitorExecution: true\nfailover: false\n", 0)
	w.open(change...)
	return w
}

// open starts a drainer and its clients.
func (w *testCluster) open(change ...func(*Config)) {
	w.t.Helper()
	logged := func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&w.log, nil)) }
	w.drainer = newDrainer(testConfig(w.t, append(change, logged)...))
	w.drainer.tree.conn = w.zk
	w.zk.connect(w.drainer.tree.handleEvent)
	w.drainer.start()
	for _, c := range sdk.Colors {
		client := sdktest.NewClient(w.t, sdk.Identity{Service: "order", Color: c}, w.source, sdk.WithReporter(w.source.Reporter()))
		if err := w.drainer.Follow(client); err != nil {
			w.t.Fatal(err)
		}
		w.clients = w.clients.With(c, client)
	}
	synctest.Wait()
}

func (w *testCluster) close() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, c := range sdk.Colors {
		if err := w.clients.Of(c).Shutdown(ctx); err != nil {
			w.t.Error(err)
		}
	}
	if err := w.drainer.Close(ctx); err != nil {
		w.t.Error(err)
	}
	if w.zk.duplicateWatches > 0 {
		w.t.Errorf("%d watches were set although they were there", w.zk.duplicateWatches)
	}
}

// publish activates the channel with the given stages.
func (w *testCluster) publish(blue, green sdk.Stage) {
	w.t.Helper()
	w.revision++
	share := func(s sdk.Stage) int { return int(s / sdk.Full) }
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: w.revision, State: sdk.Active, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Blue: share(blue), Green: share(green)}, Stage: sdk.PerColor[sdk.Stage]{Blue: blue, Green: green},
	}
	ix := &sdk.Index{APIVersion: sdk.APIVersion, Revision: w.revision, Channels: map[string]int64{"checkout": w.revision}}
	for id, d := range map[string]interface{ Document() (string, error) }{sdk.ChannelDataID("checkout"): ch, catalog.Index: ix} {
		text, err := d.Document()
		if err != nil {
			w.t.Fatal(err)
		}
		w.source.Put(id, text)
	}
	synctest.Wait()
}

// checkServer checks the status of a server.
func (w *testCluster) checkServer(what, job, ip, want string) {
	w.t.Helper()
	synctest.Wait()
	if got := w.zk.nodeData("/ns/" + job + "/servers/" + ip); got != want {
		w.t.Errorf("%s: server %s of %s is %s, want %s", what, ip, job, got, want)
	}
}

// status returns the status of a job for blue.
func (w *testCluster) status(job string) JobStatus {
	w.t.Helper()
	synctest.Wait()
	for _, s := range w.drainer.Status().Jobs {
		if s.Job == job && s.Color == sdk.Blue {
			return s
		}
	}
	w.t.Fatalf("nothing is said of %s", job)
	return JobStatus{}
}

func (w *testCluster) checkState(what, job string, want State) JobStatus {
	w.t.Helper()
	got := w.status(job)
	if got.State != want {
		w.t.Errorf("%s: got %s, want %s", what, got, want)
	}
	return got
}

// report returns the report of blue's client for the channel.
func (w *testCluster) report() sdk.ChannelReport {
	w.t.Helper()
	synctest.Wait()
	state := w.clients.Blue.State()
	ch, ok := state.Of("checkout")
	if !ok {
		w.t.Fatal("the report does not name the channel")
	}
	return ch
}
