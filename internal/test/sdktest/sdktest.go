// Package sdktest provides real SDK clients that stand for the processes of a test. They also work
// in a synctest bubble.
package sdktest

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// NewClient starts a client and shuts it down when the test ends. By default the client writes
// neither a log nor a file.
func NewClient(t testing.TB, id sdk.Identity, source sdk.Source, opts ...sdk.Option) *sdk.Client {
	t.Helper()
	defaults := []sdk.Option{sdk.WithLogger(slog.New(slog.DiscardHandler)), sdk.WithLastGoodFile("")}
	client, err := sdk.NewClient(id, source, append(defaults, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { Shutdown(t, client) })
	return client
}

// Shutdown stops a client. An error fails the test.
func Shutdown(t testing.TB, client *sdk.Client) {
	t.Helper()
	if err := client.Shutdown(context.Background()); err != nil {
		t.Errorf("shutdown of %s: %v", client.Identity().Service, err)
	}
}

// Backend provides rules and accepts reports, such as store.Memory.
type Backend interface {
	sdk.Source
	Reporter() sdk.Reporter
}

// Cluster is a set of processes that follow one backend and report to it. It is not safe for
// concurrent use.
type Cluster struct {
	Clients map[string]*sdk.Client // running processes, by boot ID

	t       testing.TB
	backend Backend
}

// NewCluster returns a cluster without processes.
func NewCluster(t testing.TB, backend Backend) *Cluster {
	return &Cluster{Clients: map[string]*sdk.Client{}, t: t, backend: backend}
}

// Start starts a process.
func (c *Cluster) Start(id sdk.Identity, opts ...sdk.Option) *sdk.Client {
	c.t.Helper()
	client := NewClient(c.t, id, c.backend, append([]sdk.Option{sdk.WithReporter(c.backend.Reporter())}, opts...)...)
	c.Clients[client.Identity().Boot] = client
	return client
}

// Stop shuts a process down.
func (c *Cluster) Stop(boot string) {
	c.t.Helper()
	Shutdown(c.t, c.Clients[boot])
	delete(c.Clients, boot)
}

// OfColor returns the processes of a colour, sorted by boot ID.
func (c *Cluster) OfColor(color sdk.Color) []sdk.Identity {
	var ids []sdk.Identity
	for _, boot := range slices.Sorted(maps.Keys(c.Clients)) {
		if id := c.Clients[boot].Identity(); id.Color == color {
			ids = append(ids, id)
		}
	}
	return ids
}

// Upgrade restarts each process of a colour on its host with another version. The new boot ID is
// the old one with "-" and the version.
func (c *Cluster) Upgrade(color sdk.Color, version string) {
	c.t.Helper()
	for _, id := range c.OfColor(color) {
		c.Stop(id.Boot)
		id.Boot, id.Version, id.Start = id.Boot+"-"+version, version, time.Now()
		c.Start(id)
	}
}
