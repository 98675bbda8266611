package store

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Memory is a [Backend], an [sdk.Source] and a store for reports, all in one process. It is for
// tests and demonstrations. Create one with [NewMemory].
type Memory struct {
	mu            sync.Mutex
	docs          map[string]string
	agents        map[string]sdk.Report // by boot id
	watchers      map[string]map[int]func(string)
	nextWatcherID int
	err           error
}

// NewMemory returns an empty [Memory].
func NewMemory() *Memory {
	return &Memory{docs: map[string]string{}, agents: map[string]sdk.Report{}, watchers: map[string]map[int]func(string){}}
}

// SetError makes Load, Publish, Agents and all reporters return err, until it is called with nil.
func (m *Memory) SetError(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.err = err
}

// Load implements [Backend] and [sdk.Source].
func (m *Memory) Load(_ context.Context, dataID string) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.docs[dataID], m.err
}

// List implements [Lister].
func (m *Memory) List(context.Context) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.docs)), func(id string) bool { return m.docs[id] == "" }), m.err
}

// Watch implements [sdk.Source].
func (m *Memory) Watch(dataID string, changed func(string)) (func(), error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.watchers[dataID] == nil {
		m.watchers[dataID] = map[int]func(string){}
	}
	id := m.nextWatcherID
	m.nextWatcherID++
	m.watchers[dataID][id] = changed
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.watchers[dataID], id)
	}, nil
}

// Publish implements [Backend].
func (m *Memory) Publish(_ context.Context, dataID, content, old string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err != nil {
		return m.err
	}
	if m.docs[dataID] != old {
		return fmt.Errorf("%s: %w", dataID, sdk.ErrConflict)
	}
	m.put(dataID, content)
	return nil
}

// Put writes a document without a check of its current content, as the console does. Content ""
// removes the document.
func (m *Memory) Put(dataID, content string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.put(dataID, content)
}

// Remove deletes a document if its content is old.
func (m *Memory) Remove(ctx context.Context, dataID, old string) error {
	return m.Publish(ctx, dataID, "", old)
}

func (m *Memory) put(dataID, content string) {
	m.docs[dataID] = content
	for _, w := range m.watchers[dataID] {
		w(content)
	}
}

// Agents implements [Backend].
func (m *Memory) Agents(context.Context) ([]sdk.Report, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err != nil {
		return nil, m.err
	}
	return slices.SortedFunc(maps.Values(m.agents), func(a, b sdk.Report) int {
		return strings.Compare(a.Identity.Boot, b.Identity.Boot)
	}), nil
}

// PutAgent stores a report as if the process had sent it.
func (m *Memory) PutAgent(r sdk.Report) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.agents[r.Identity.Boot] = r
}

// RemoveAgent removes the report of a process, as a server does after it has lost the client.
func (m *Memory) RemoveAgent(boot string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.agents, boot)
}

// Reporter returns a reporter for one process.
func (m *Memory) Reporter() sdk.Reporter { return &memoryReporter{memory: m} }

type memoryReporter struct {
	memory *Memory
	boot   string
}

func (r *memoryReporter) Report(_ context.Context, report sdk.Report) error {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	if r.memory.err != nil {
		return r.memory.err
	}
	r.boot = report.Identity.Boot
	r.memory.agents[r.boot] = report
	return nil
}

func (r *memoryReporter) Close(context.Context) error {
	r.memory.RemoveAgent(r.boot)
	return nil
}
