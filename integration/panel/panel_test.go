package panel

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// manualPlan is a plan in which an operator ends each phase. It switches off the default gates, because
// they observe the services for several seconds before they return a result.
const manualPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
drain: {steps: [25], manual: true}
deploy: {manual: true}
ramp: {steps: [10], manual: true}
verify: {manual: true}
balance: {steps: [25], manual: true}
gates: [{name: headroom, headroom: {off: true}}, {name: split, split: {off: true}}]
`

var serviceNames = []string{"order", "payment"}

// testPanel contains the panel, SDK clients that follow the rules like
// services, and a runner for releases.
type testPanel struct {
	t              *testing.T
	connectBackend backendConnector
	store          *store.Store
	options        []panel.Option
	address        string
	panel          *panel.Panel
	server         *http.Server
	serveErr       chan error

	mu                  sync.Mutex
	clients             map[string]*sdk.Client // by service and colour
	startedProcessCount int
}

// backendConnector connects a new process to the backend.
type backendConnector func() (sdk.Source, sdk.Reporter, error)

// newTestPanel returns a panel with a backend in memory and the channel checkout.
func newTestPanel(t *testing.T, opts ...panel.Option) *testPanel {
	t.Helper()
	e := newMemoryPanel(t, opts...)
	if _, err := e.store.Create(t.Context(), "checkout", serviceNames); err != nil {
		t.Fatal(err)
	}
	return e
}

// newMemoryPanel returns a panel with an empty backend in memory.
func newMemoryPanel(t *testing.T, opts ...panel.Option) *testPanel {
	t.Helper()
	t.Parallel()
	memory := store.NewMemory()
	return newEmptyPanel(t, store.New(memory, store.WithPoll(10*time.Millisecond)), func() (sdk.Source, sdk.Reporter, error) { return memory, memory.Reporter(), nil }, opts...)
}

// newEmptyPanel returns a panel without channels. The services are running.
func newEmptyPanel(t *testing.T, s *store.Store, connect backendConnector, opts ...panel.Option) *testPanel {
	t.Helper()
	e := &testPanel{t: t, connectBackend: connect, clients: map[string]*sdk.Client{}}
	e.options = append([]panel.Option{panel.WithoutLogin(), panel.WithPoll(50 * time.Millisecond), panel.WithLogger(slog.New(slog.DiscardHandler))}, opts...)
	e.store = s.With(store.WithAuthor("ann"), store.WithSettle(0), store.WithQuiet(0))
	t.Cleanup(func() {
		for _, c := range e.clients {
			if err := c.Shutdown(context.Background()); err != nil {
				t.Error(err)
			}
		}
	})
	for _, service := range serviceNames {
		for _, c := range sdk.Colors {
			if err := e.startProcess(service, c, "v1"); err != nil {
				t.Fatal(err)
			}
		}
	}
	e.startServer("127.0.0.1:0")
	t.Cleanup(func() { e.stopServer() })
	return e
}

// startServer starts the server of the panel.
func (e *testPanel) startServer(address string) {
	e.t.Helper()
	l, err := new(net.ListenConfig).Listen(e.t.Context(), "tcp", address)
	if err != nil {
		e.t.Fatal(err)
	}
	if e.panel, err = panel.New(e.store, e.options...); err != nil {
		e.t.Fatal(err)
	}
	e.address = "http://" + l.Addr().String()
	server, served := &http.Server{Handler: e.panel, ReadHeaderTimeout: time.Minute}, make(chan error, 1)
	e.server, e.serveErr = server, served
	go func() { served <- server.Serve(l) }()
}

func (e *testPanel) stopServer() {
	e.panel.Close()
	if err := e.server.Close(); err != nil {
		e.t.Error(err)
	}
	if err := <-e.serveErr; !errors.Is(err, http.ErrServerClosed) {
		e.t.Error(err)
	}
}

func (e *testPanel) startProcess(service string, c sdk.Color, version string) error {
	e.startedProcessCount++
	id := sdk.Identity{Service: service, Color: c, Version: version, Host: "host-" + fmt.Sprint(e.startedProcessCount%3), PID: 100 + e.startedProcessCount, Boot: fmt.Sprint("b", e.startedProcessCount), Start: time.Now()}
	source, reporter, err := e.connectBackend()
	if err != nil {
		return err
	}
	client, err := sdk.NewClient(id, source, sdk.WithLogger(slog.New(slog.DiscardHandler)), sdk.WithLastGoodFile(""),
		sdk.WithReporter(reporter), sdk.WithJitter(func(time.Duration) time.Duration { return 0 }))
	if err == nil {
		e.clients[service+"/"+c.String()] = client
	}
	return err
}

// Deploy implements [steps.Deployer]. It stops the processes and starts new ones.
func (e *testPanel) Deploy(ctx context.Context, d record.Deployment) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	version := "v2"
	if d.Restore {
		version = "v1"
	}
	for _, service := range d.Services {
		if err := e.clients[service+"/"+d.Color.String()].Shutdown(ctx); err != nil {
			return err
		}
		if err := e.startProcess(service, d.Color, version); err != nil {
			return err
		}
	}
	return nil
}

// startRelease starts a release by a plan and runs it until the test ends.
func (e *testPanel) startRelease(plan string) {
	e.t.Helper()
	r := release.NewRunner(e.store, release.WithAuthor("ann"), release.WithDeployer(e), release.WithPoll(20*time.Millisecond))
	if _, err := r.Begin(e.t.Context(), plan); err != nil {
		e.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		_, err := r.Run(ctx, "checkout")
		ended <- err
	}()
	e.t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
			e.t.Errorf("the runner: %v", err)
		}
	})
}

// releaseRecord returns the current state of the release.
func (e *testPanel) releaseRecord() *record.Record {
	e.t.Helper()
	rec, err := release.NewRunner(e.store).Get(e.t.Context(), "checkout")
	if err != nil {
		e.t.Fatal(err)
	}
	return rec
}

// expectedButtons returns the inputs that an operator may currently give to the release, as names
// of buttons.
func expectedButtons(rec *record.Record) (all []string) {
	for _, in := range record.Offered(rec.Legal()) {
		all = append(all, "say-"+string(in))
	}
	slices.Sort(all)
	return all
}
