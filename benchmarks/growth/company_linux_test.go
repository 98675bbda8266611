package growth

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

var discardLogger = slog.New(slog.DiscardHandler)

// planOf returns a plan that holds its first step for an hour.
func planOf(channel string) string {
	return "apiVersion: bluegreen/v1\nchannel: " + channel + `
release: r1
first: blue
drain: {steps: [25], hold: 1h}
deploy: {command: 'true'}
gates: [{name: headroom, headroom: {off: true}}]
`
}

// company is a built-in Nacos with idle channels, and with a release in the channel shop. Each service has an SDK client of
// each colour. The clients share two connections for their reports, and get their rules from memory.
type company struct {
	server *devstack.Server
	// The requests and the connections of the measured programs.
	requests, connections atomic.Int64
}

// mirroredBackend copies each published document into memory.
type mirroredBackend struct {
	*nacos.Nacos

	memory *store.Memory
}

func (b mirroredBackend) Publish(ctx context.Context, dataID, content, old string) error {
	err := b.Nacos.Publish(ctx, dataID, content, old)
	if err == nil {
		b.memory.Put(dataID, content)
	}
	return err
}

// sharedReporter keeps its connection open for the other clients.
type sharedReporter struct{ sdk.Reporter }

func (sharedReporter) Close(context.Context) error { return nil }

// startCompany starts idle channels with two services each. The release has one service for every four of these channels.
func startCompany(t *testing.T, channels int) *company {
	t.Helper()
	server, err := devstack.Start()
	must(t, err)
	t.Cleanup(func() { _ = server.Close() })
	c, memory := &company{server: server}, store.NewMemory()
	s := store.New(mirroredBackend{c.connect(t), memory})
	var services []string
	create := func(channel string, size int) {
		for i := range size {
			services = append(services, fmt.Sprintf("%s-service-%d", channel, i))
		}
		_, err := s.Create(t.Context(), channel, services[len(services)-size:])
		must(t, err)
	}
	create("shop", channels/4)
	for i := range channels {
		create(fmt.Sprint("team-", i), 2)
	}
	for _, color := range sdk.Colors {
		reporter := sharedReporter{c.connect(t).Reporter()}
		for _, service := range services {
			startClient(t, sdk.Identity{Service: service, Color: color, Version: "v1", Host: service + "-" + color.String()}, memory, reporter)
		}
	}
	await(t, "the reports of all processes", func() bool {
		reports, _ := s.Agents(t.Context())
		return len(reports) == 2*len(services)
	})
	startRelease(t, s)
	c.countNewClients()
	return c
}

func (c *company) connect(t *testing.T) *nacos.Nacos {
	t.Helper()
	dir := t.TempDir()
	n, err := nacos.Open(nacos.Config{Address: c.server.Addr(), CacheDir: dir, LogDir: dir, Logger: discardLogger, Timeout: time.Minute})
	must(t, err)
	t.Cleanup(func() { _ = n.Close(context.WithoutCancel(t.Context())) })
	return n
}

func startClient(t *testing.T, id sdk.Identity, rules sdk.Source, reporter sdk.Reporter) {
	t.Helper()
	source := struct{ sdk.Source }{rules} // read-only, so that the cleanup writes no goodbyes
	client, err := sdk.NewClient(id, source, sdk.WithReporter(reporter), sdk.WithLastGoodFile(""), sdk.WithLogger(discardLogger))
	must(t, err)
	t.Cleanup(func() { _ = client.Shutdown(t.Context()) }) // the context has ended, so it waits for nothing
}

// startRelease runs a release of the channel shop until it holds.
func startRelease(t *testing.T, s *store.Store) {
	t.Helper()
	runner := release.NewRunner(s)
	_, err := runner.Begin(t.Context(), planOf("shop"))
	must(t, err)
	var running sync.WaitGroup
	running.Go(func() { _, _ = runner.Run(t.Context(), "shop") }) // it ends with the test
	t.Cleanup(running.Wait)
	await(t, "the first hold of the release", func() bool {
		rec, err := runner.Get(t.Context(), "shop")
		return err == nil && rec.State.Status == record.Holding
	})
}

// countNewClients counts the requests on all connections that do not exist yet.
func (c *company) countNewClients() {
	isOwn := map[string]bool{}
	for _, conn := range c.server.Clients() {
		isOwn[conn.ID] = true
	}
	c.server.Control("", func(r devstack.Request) (bool, error) {
		switch {
		case isOwn[r.Conn.ID], r.Type == "HealthCheckRequest": // their number depends on the time
		case r.Type == "ServerCheckRequest":
			c.connections.Add(1)
		default:
			c.requests.Add(1)
		}
		return false, nil
	})
}

func await(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	for deadline := time.Now().Add(5 * time.Minute); !isDone(); time.Sleep(500 * time.Millisecond) { // real clock: real processes
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
