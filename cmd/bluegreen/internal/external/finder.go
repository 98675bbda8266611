package external

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// rereadsPerSearch limits the known records that one search reads again, so that its cost does not grow with the registry.
	rereadsPerSearch = 10
	// maxParallelReads shortens the first search, which reads all records.
	maxParallelReads = 8
	// firstInstanceDelay is how long each search reads a new record that is still empty.
	firstInstanceDelay = time.Minute
	// recordMemory is how long a record stays known after the registry has dropped it. It covers deployments and outages.
	recordMemory = 10 * time.Minute
)

// Finder finds the records in which services register. Its methods may be called concurrently, but searches must not overlap.
type Finder struct {
	Registry  guard.Registry
	Group     string
	ListNames func() ([]string, error)       // returns the names of all records in the group
	ColorOf   func(guard.Instance) sdk.Color // see [guard.Config]

	mu      sync.Mutex
	records map[string]*record
}

// record is what the searches have seen in one record.
type record struct {
	needsGuard                map[string]bool // by service; true if it has had an external instance with a colour
	foundAt, listedAt, readAt time.Time
}

// Search reads the records that are new, and some of the known ones. The next search repeats a read that has failed.
func (f *Finder) Search(ctx context.Context) error {
	names, err := f.ListNames()
	if err != nil {
		return fmt.Errorf("failed to list the records of the registry: %w", err)
	}
	var reads errgroup.Group
	reads.SetLimit(maxParallelReads)
	for _, name := range f.selectReads(names, time.Now()) {
		reads.Go(func() error { return f.read(ctx, name) })
	}
	return reads.Wait()
}

// selectReads stores the names that the registry lists, and returns those to read now.
func (f *Finder) selectReads(names []string, now time.Time) (due []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.records == nil {
		f.records = map[string]*record{}
	}
	var known []string
	for _, name := range names {
		if strings.HasPrefix(name, "consumers:") {
			continue
		}
		if f.records[name] == nil {
			f.records[name] = &record{needsGuard: map[string]bool{}, foundAt: now}
		}
		r := f.records[name]
		r.listedAt = now
		if awaitsInstance := len(r.needsGuard) == 0 && now.Sub(r.foundAt) < firstInstanceDelay; awaitsInstance || r.readAt.IsZero() {
			due = append(due, name)
		} else {
			known = append(known, name)
		}
	}
	maps.DeleteFunc(f.records, func(_ string, r *record) bool { return now.Sub(r.listedAt) > recordMemory })
	slices.SortStableFunc(known, func(a, b string) int { return f.records[a].readAt.Compare(f.records[b].readAt) })
	return append(due, known[:min(len(known), rereadsPerSearch)]...)
}

func (f *Finder) read(ctx context.Context, name string) error {
	list, err := f.Registry.List(ctx, f.Group, name)
	if err != nil {
		return fmt.Errorf("failed to read the record %s: %w", name, err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.records[name]
	r.readAt = time.Now()
	for _, i := range list {
		service := i.Service(name)
		r.needsGuard[service] = r.needsGuard[service] || i.IsExternal() && f.hasColor(i)
	}
	return nil
}

func (f *Finder) hasColor(i guard.Instance) bool {
	if f.ColorOf != nil {
		return f.ColorOf(i) != sdk.Neutral
	}
	color, _ := sdk.ParseColor(i.Metadata[registry.KeyColor]) // an invalid colour is neutral
	return color != sdk.Neutral
}

// Records returns the records in which the service has had an instance, and the one with its name, sorted.
func (f *Finder) Records(service string) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	names := []string{service}
	for name, r := range f.records {
		if _, hasInstance := r.needsGuard[service]; hasInstance && name != service {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// NeedsGuard reports whether the service has had an instance with a colour and without the SDK.
func (f *Finder) NeedsGuard(service string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.records {
		if r.needsGuard[service] {
			return true
		}
	}
	return false
}
