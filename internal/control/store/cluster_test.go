package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testCluster is a cluster in one process with a fake clock. It has real clients and a backend in
// memory.
type testCluster struct {
	*sdktest.Cluster

	t              *testing.T
	ctx            context.Context
	memory         *Memory
	store          *Store
	mu             sync.Mutex // guards events: controllers may run at the same time
	events         []Event
	bootCount      int
	isDisconnected map[string]*atomic.Bool // by boot id: the process has lost its connection to the backend
	clockSkew      func(boot string) time.Duration
}

// withCluster runs f in a synctest bubble.
func withCluster(t *testing.T, f func(t *testing.T, w *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &testCluster{t: t, ctx: t.Context(), memory: NewMemory(), isDisconnected: map[string]*atomic.Bool{}}
		w.Cluster = sdktest.NewCluster(t, w.memory)
		w.store = New(w.memory, WithAuthor("ann@desk"), WithObserver(w.recordEvent))
		f(t, w)
	})
}

// start starts a process and returns its boot id.
func (w *testCluster) start(service string, color sdk.Color, version string) string {
	w.t.Helper()
	boot := fmt.Sprintf("%s-%s-%d", service, color, w.bootCount+1)
	w.startProcess(sdk.Identity{Service: service, Color: color, Version: version, Host: "h-" + boot, Boot: boot})
	return boot
}

// restart restarts a process on the same host.
func (w *testCluster) restart(boot string) {
	w.t.Helper()
	id := w.Clients[boot].Identity()
	w.Stop(boot)
	<-time.After(time.Second)
	w.startProcess(sdk.Identity{Service: id.Service, Color: id.Color, Version: id.Version, Host: id.Host, Boot: boot + "-again"})
}

func (w *testCluster) startProcess(id sdk.Identity) {
	w.t.Helper()
	w.bootCount++
	id.PID = w.bootCount
	skew := time.Duration(0)
	if w.clockSkew != nil {
		skew = w.clockSkew(id.Boot)
	}
	w.isDisconnected[id.Boot] = &atomic.Bool{}
	w.Start(id, sdk.WithReporter(disconnectableReporter{w.memory.Reporter(), w.isDisconnected[id.Boot], skew}))
}

// disconnectableReporter is a reporter that drops all reports while cut is set. It adds skew to the time of each
// report.
type disconnectableReporter struct {
	sdk.Reporter
	isDisconnected *atomic.Bool
	skew           time.Duration
}

func (c disconnectableReporter) Report(ctx context.Context, r sdk.Report) error {
	if c.isDisconnected.Load() {
		return errors.New("no connection")
	}
	r.At, r.Identity.Start = r.At.Add(c.skew), r.Identity.Start.Add(c.skew)
	return c.Reporter.Report(ctx, r)
}

// disconnect cuts the connection of a process to the backend. The process continues to run.
func (w *testCluster) disconnect(boot string) {
	w.isDisconnected[boot].Store(true)
	w.memory.RemoveAgent(boot)
}

// startShop starts a gateway and two services with one process per colour, and creates the channel.
func (w *testCluster) startShop() (gateway string) {
	w.t.Helper()
	for _, svc := range []string{"order", "payment"} {
		for _, c := range sdk.Colors {
			w.start(svc, c, "v1")
		}
	}
	gateway = w.start("gateway", sdk.Neutral, "v1")
	if _, err := w.store.Create(w.ctx, "checkout", []string{"order", "payment"}); err != nil {
		w.t.Fatal(err)
	}
	<-time.After(time.Minute) // all have reported
	return gateway
}

// startRelease does the same as shop and starts a release.
func (w *testCluster) startRelease() (gateway string) {
	w.t.Helper()
	gateway = w.startShop()
	if _, err := w.store.Activate(w.ctx, "checkout", sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		w.t.Fatal(err)
	}
	return gateway
}

func (w *testCluster) doc() Doc {
	w.t.Helper()
	doc, err := w.store.Document(w.ctx, "checkout")
	if err != nil {
		w.t.Fatal(err)
	}
	return doc
}

func (w *testCluster) recordEvent(e Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, e)
}

// hasEvent reports whether an event's text contains all of the words.
func (w *testCluster) hasEvent(words ...string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.events {
		all := true
		for _, word := range words {
			all = all && strings.Contains(e.String(), word)
		}
		if all {
			return true
		}
	}
	return false
}

// eventLog returns all events, one per line.
func (w *testCluster) eventLog() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var b strings.Builder
	for _, e := range w.events {
		b.WriteString(e.String() + "\n")
	}
	return b.String()
}

func (w *testCluster) requestCounter(boot string) *sdk.Counter {
	return w.Clients[boot].Activity().Counter("checkout")
}

// runAfter runs f after d.
func (w *testCluster) runAfter(d time.Duration, f func()) {
	go func() {
		<-time.After(d)
		f()
	}()
}

func mustFail[T error](t *testing.T, err error, words ...string) T {
	t.Helper()
	var zero T
	got, ok := asType[T](err)
	if !ok {
		t.Fatalf("got error %v, want a %T", err, zero)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("got error %q, want %q in it", err, word)
		}
	}
	return got
}

// report returns the report of a process of the channel checkout.
func report(boot, service string, color sdk.Color, pid int, c sdk.ChannelReport) sdk.Report {
	c.Channel = "checkout"
	id := sdk.Identity{Service: service, Color: color, Boot: boot, Host: "host", PID: pid}
	return sdk.Report{Identity: id, Seq: 1, Origin: sdk.FromSource, Channels: []sdk.ChannelReport{c}}
}
