// Package background has the work that outlives its request: what a stop must wait for, and the sections in which a
// process names such work for a drain.
package background

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// ErrStopLimit is the cause with which the context of a [Group] ends.
var ErrStopLimit = errors.New("the process stops, and the time for its work is over")

const (
	pollInterval   = 20 * time.Millisecond
	maxListedNames = 8
)

// Group is the running work of one process. Its methods may be called concurrently.
type Group struct {
	ctx    context.Context
	cancel context.CancelCauseFunc

	mu      sync.Mutex
	running map[string]int // by name
}

// NewGroup returns a group without work.
func NewGroup() *Group {
	g := &Group{running: map[string]int{}}
	g.ctx, g.cancel = context.WithCancelCause(context.Background())
	return g
}

// Context returns a context that ends when [Group.Stop] reaches its limit.
func (g *Group) Context() context.Context { return g.ctx }

// Begin counts work until end is called. Call end once.
func (g *Group) Begin(name string) (end func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running[name]++
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.running[name]--; g.running[name] == 0 {
			delete(g.running, name)
		}
	}
}

// IsIdle reports whether no work runs.
func (g *Group) IsIdle() bool { return len(g.names()) == 0 }

func (g *Group) names() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Sorted(maps.Keys(g.running))
}

// Stop blocks until no work runs, or until ctx ends. Only in the second case, it ends the context of the group, and
// returns an error that names the running work.
func (g *Group) Stop(ctx context.Context) error {
	for !g.IsIdle() && pause.For(ctx, pollInterval) {
	}
	names := g.names()
	if len(names) == 0 {
		return nil
	}
	g.cancel(ErrStopLimit)
	if len(names) > maxListedNames {
		names = append(names[:maxListedNames], "and more")
	}
	return fmt.Errorf("still running at the limit of the stop: %s; raise BLUE_GREEN_STOP_LIMIT if it needs longer", strings.Join(names, ", "))
}
