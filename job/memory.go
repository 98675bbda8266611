package job

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Memory is a [Coordinator] inside the process, for tests and for services with a single process.
// The zero value is ready to use.
type Memory struct {
	mu             sync.Mutex
	docs           map[string]string
	watchers       map[string]map[int]func(string)
	memberLists    map[string]map[int]Member
	memberWatchers map[string]map[int]func()
	nextID         int
}

var _ Coordinator = (*Memory)(nil)

// Load implements [sdk.Source].
func (m *Memory) Load(_ context.Context, id string) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.docs[id], nil
}

// Publish implements [Coordinator].
func (m *Memory) Publish(_ context.Context, id, content, old string) error {
	m.mu.Lock()
	if now := m.docs[id]; now != old {
		m.mu.Unlock()
		if now == content {
			return nil
		}
		return fmt.Errorf("publish %s: %w", id, sdk.ErrConflict)
	}
	setEntry(&m.docs, id, content)
	calls := slices.Collect(maps.Values(m.watchers[id]))
	m.mu.Unlock()
	for _, call := range calls {
		call(content)
	}
	return nil
}

// Watch implements [sdk.Source].
func (m *Memory) Watch(id string, changed func(string)) (func(), error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return addEntry(m, &m.watchers, id, changed), nil
}

// Join implements [Coordinator].
func (m *Memory) Join(_ context.Context, list string, member Member) (func(context.Context) error, error) {
	m.mu.Lock()
	remove := addEntry(m, &m.memberLists, list, member)
	m.mu.Unlock()
	m.notifyMemberWatchers(list)
	return func(context.Context) error {
		remove()
		m.notifyMemberWatchers(list)
		return nil
	}, nil
}

func (m *Memory) notifyMemberWatchers(list string) {
	m.mu.Lock()
	calls := slices.Collect(maps.Values(m.memberWatchers[list]))
	m.mu.Unlock()
	for _, call := range calls {
		call()
	}
}

// Members implements [Coordinator].
func (m *Memory) Members(_ context.Context, list string) ([]Member, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.SortedFunc(maps.Values(m.memberLists[list]), func(a, b Member) int { return cmp.Compare(a.ID, b.ID) }), nil
}

// WatchMembers implements [Coordinator].
func (m *Memory) WatchMembers(list string, changed func()) (func(), error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return addEntry(m, &m.memberWatchers, list, changed), nil
}

// addEntry stores a value under a name until remove is called. The caller holds m.mu.
func addEntry[V any](m *Memory, all *map[string]map[int]V, name string, v V) (remove func()) {
	if (*all)[name] == nil {
		setEntry(all, name, map[int]V{})
	}
	id := m.nextID
	m.nextID++
	(*all)[name][id] = v
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete((*all)[name], id)
	}
}

func setEntry[V any](m *map[string]V, key string, v V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = v
}
