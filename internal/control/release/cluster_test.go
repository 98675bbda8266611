package release

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const shopPlan = `
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
drain: {steps: [25]}
deploy: {command: none, warm: 10s}
ramp: {steps: [1, 50], hold: 1m}
balance: {steps: [25], hold: 10s}
`

// testCluster is a complete installation in one process, on a fake clock. It has real clients over a
// backend in memory, and a deployer that restarts them.
type testCluster struct {
	t               *testing.T
	backend         *fakeBackend
	mu              sync.Mutex
	clients         map[string]*sdk.Client // by service and colour
	bootCount       int
	deployLog       []string
	deployErr       error // the error of deployments
	countsErrorLogs bool  // new processes count their error logs
}

// fakeBackend is a store in memory that calls a function after a number of publishes.
type fakeBackend struct {
	*store.Memory
	mu              sync.Mutex
	publishedStates []string // published states of channels: share and stages
	writesUntilHook int      // publishes until the call of then; < 0: never
	writeHook       func()

	crashedBoots  sync.Map              // the reports of these processes are hidden
	agentsErr     atomic.Pointer[error] // of reading the reports
	doReportsHang atomic.Bool
}

func (b *fakeBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	if err := b.agentsErr.Load(); err != nil {
		return nil, *err
	}
	if b.doReportsHang.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	reports, err := b.Memory.Agents(ctx)
	return slices.DeleteFunc(reports, func(r sdk.Report) bool {
		_, hasCrashed := b.crashedBoots.Load(r.Identity.Boot)
		return hasCrashed
	}), err
}

func (b *fakeBackend) Publish(ctx context.Context, id, content, old string) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	err := b.Memory.Publish(ctx, id, content, old)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil && strings.HasPrefix(id, "bluegreen.channel.") {
		ch, parseErr := sdk.ParseChannel(content)
		if parseErr != nil {
			panic(parseErr)
		}
		line := fmt.Sprintf("%s %d:%d %s:%s", ch.State, ch.Share.Blue, ch.Share.Green, ch.Stage.Blue, ch.Stage.Green)
		if n := len(b.publishedStates); n == 0 || b.publishedStates[n-1] != line {
			b.publishedStates = append(b.publishedStates, line)
		}
	}
	if strings.HasPrefix(id, catalog.Runners) { // heartbeats depend on time
		return err
	}
	if b.writesUntilHook--; b.writesUntilHook == -1 {
		b.writeHook()
	}
	return err
}

// setWriteHook calls f directly after write n+1.
func (b *fakeBackend) setWriteHook(n int, f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.writesUntilHook, b.writeHook = n, f
}

func withCluster(t *testing.T, f func(t *testing.T, w *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &testCluster{t: t, backend: &fakeBackend{Memory: store.NewMemory(), writesUntilHook: -1}, clients: map[string]*sdk.Client{}}
		for _, svc := range []string{"order", "payment"} {
			w.startProcess(svc, sdk.Blue, "v1")
			w.startProcess(svc, sdk.Green, "v1")
		}
		w.startProcess("gateway", sdk.Neutral, "v1")
		if _, err := w.newStore().Create(t.Context(), "checkout", []string{"order", "payment"}); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Minute)
		w.backend.publishedStates = nil
		f(t, w)
	})
}

// testPollInterval is how often tests read the reports and the release. Each read costs CPU time; the fake time
// between two reads costs none.
const testPollInterval = 2 * time.Second

func (w *testCluster) newStore() *store.Store {
	return store.New(w.backend, store.WithAuthor("ann"), store.WithPoll(testPollInterval))
}

func (w *testCluster) newRunner(opts ...Option) *Runner {
	return NewRunner(w.newStore(), append([]Option{WithAuthor("ann"), WithDeployer(w), WithPoll(testPollInterval)}, opts...)...)
}

func (w *testCluster) startProcess(service string, c sdk.Color, version string) {
	w.bootCount++
	id := sdk.Identity{Service: service, Color: c, Version: version, Host: "h", PID: w.bootCount, Boot: fmt.Sprint("b", w.bootCount), Start: time.Now()}
	client := sdktest.NewClient(w.t, id, w.backend.Memory, sdk.WithReporter(w.backend.Reporter()))
	if w.countsErrorLogs {
		client.AddPart(verdict.LogsPart, sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return nil }))
	}
	w.clients[service+"/"+c.String()] = client
}

// formatDeployLog returns the deployments so far, such as "blue v2, green v2".
func (w *testCluster) formatDeployLog() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(w.deployLog, ", ")
}

// Deploy implements Deployer.
func (w *testCluster) Deploy(_ context.Context, d record.Deployment) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.deployErr != nil {
		return w.deployErr
	}
	version := "v2"
	if d.Restore {
		version = "v1"
	}
	w.deployLog = append(w.deployLog, d.Color.String()+" "+version)
	for _, svc := range slices.Concat(d.Services, d.Remove) {
		key := svc + "/" + d.Color.String()
		if old := w.clients[key]; old != nil {
			if err := old.Shutdown(context.Background()); err != nil {
				return err
			}
			delete(w.clients, key)
		}
	}
	for _, svc := range d.Services {
		w.startProcess(svc, d.Color, version)
	}
	return nil
}

// fullReleaseStates lists the states of the channel that an undisturbed release publishes.
var fullReleaseStates = []string{
	"active 1:1 full:full",
	"active 1:3 full:full",
	"active 0:3 full:full",
	"active 0:3 registered:full",
	"active 0:3 out:full",
	"active 0:3 registered:full",
	"active 1:99 consuming:full",
	"active 1:1 consuming:full",
	"active 1:0 consuming:full",
	"active 1:0 full:full",
	"active 1:0 full:registered",
	"active 1:0 full:out",
	"active 1:0 full:registered",
	"active 3:1 full:consuming",
	"active 1:1 full:consuming",
	"active 1:1 full:full",
	"idle 1:1 full:full",
}

func (w *testCluster) formatPublishedStates() string {
	w.backend.mu.Lock()
	defer w.backend.mu.Unlock()
	return strings.Join(w.backend.publishedStates, "\n")
}
