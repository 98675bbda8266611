package run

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

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/store"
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
	t       *testing.T
	backend *backend
	mu      sync.Mutex
	clients map[string]*sdk.Client // by service and colour
	boots   int
	deploys []string
	broken  error // the error of deployments
	counts  bool  // new processes count their error logs
}

// backend is a store in memory that calls a function after a number of publishes.
type backend struct {
	*store.Memory
	mu    sync.Mutex
	docs  []string // published states of channels: share and stages
	after int      // publishes until the call of then; < 0: never
	then  func()

	agentsErr atomic.Pointer[error] // of reading the reports
}

func (b *backend) Agents(ctx context.Context) ([]sdk.Report, error) {
	if err := b.agentsErr.Load(); err != nil {
		return nil, *err
	}
	return b.Memory.Agents(ctx)
}

func (b *backend) Publish(ctx context.Context, id, content, old string) error {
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
		if n := len(b.docs); n == 0 || b.docs[n-1] != line {
			b.docs = append(b.docs, line)
		}
	}
	if strings.HasPrefix(id, RunnersPrefix) { // heartbeats depend on time
		return err
	}
	if b.after--; b.after == -1 {
		b.then()
	}
	return err
}

// afterWrites calls f directly after write n+1.
func (b *backend) afterWrites(n int, f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.after, b.then = n, f
}

func inCluster(t *testing.T, f func(t *testing.T, w *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &testCluster{t: t, backend: &backend{Memory: store.NewMemory(), after: -1}, clients: map[string]*sdk.Client{}}
		for _, svc := range []string{"order", "payment"} {
			w.start(svc, sdk.Blue, "v1")
			w.start(svc, sdk.Green, "v1")
		}
		w.start("gateway", sdk.Neutral, "v1")
		if _, err := w.store().Create(t.Context(), "checkout", []string{"order", "payment"}); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Minute)
		w.backend.docs = nil
		f(t, w)
	})
}

// poll is how often tests read the reports and the release. Each read costs CPU time; the fake time
// between two reads costs none.
const poll = 2 * time.Second

func (w *testCluster) store() *store.Store {
	return store.New(w.backend, store.WithAuthor("ann"), store.WithPoll(poll))
}

func (w *testCluster) runner(opts ...Option) *Runner {
	return NewRunner(w.store(), append([]Option{WithAuthor("ann"), WithDeployer(w), WithPoll(poll)}, opts...)...)
}

func (w *testCluster) start(service string, c sdk.Color, version string) {
	w.boots++
	id := sdk.Identity{Service: service, Color: c, Version: version, Host: "h", PID: w.boots, Boot: fmt.Sprint("b", w.boots), Start: time.Now()}
	client := sdktest.NewClient(w.t, id, w.backend.Memory, sdk.WithReporter(w.backend.Reporter()))
	if w.counts {
		client.AddPart(gate.LogsPart, sdk.PartFunc(func(*sdk.Channel) []string { return nil }))
	}
	w.clients[service+"/"+c.String()] = client
}

// deployed returns the deployments so far, such as "blue v2, green v2".
func (w *testCluster) deployed() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(w.deploys, ", ")
}

// Deploy implements Deployer.
func (w *testCluster) Deploy(_ context.Context, d Deployment) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.broken != nil {
		return w.broken
	}
	version := "v2"
	if d.Restore {
		version = "v1"
	}
	w.deploys = append(w.deploys, d.Color.String()+" "+version)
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
		w.start(svc, d.Color, version)
	}
	return nil
}

// whole lists the states of the channel that an undisturbed release publishes.
var whole = []string{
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

func (w *testCluster) published() string {
	w.backend.mu.Lock()
	defer w.backend.mu.Unlock()
	return strings.Join(w.backend.docs, "\n")
}
