package store

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxConcurrentChannels is the number of channels that a reader of all channels reads at the same time.
const maxConcurrentChannels = 16

// ForEachChannel calls read for the numbers from 0 to n-1, and waits for the calls. They begin in this order, and
// several run at the same time.
func ForEachChannel(n int, read func(i int)) {
	var calls errgroup.Group
	calls.SetLimit(maxConcurrentChannels)
	for i := range n {
		calls.Go(func() error {
			read(i)
			return nil
		})
	}
	_ = calls.Wait() // no call returns an error
}

// Snapshot returns a store that reads each document and the reports only once, for a display of all channels. What it has
// read stays available after a context has ended. The first read of the reports decides which services they include.
//
// Read the reports before the documents of the channels. Otherwise a process may seem to be ahead of its rules.
func (s *Store) Snapshot() *Store {
	if _, isSnapshot := s.backend.(*snapshotBackend); isSnapshot {
		return s
	}
	return &Store{&snapshotBackend{Backend: s.backend, original: s}, s.settings, s.state}
}

// originalBackend returns the backend with its optional methods, which a snapshot hides.
func (s *Store) originalBackend() Backend {
	if snapshot, ok := s.backend.(*snapshotBackend); ok {
		return snapshot.Backend
	}
	return s.backend
}

// snapshotBackend is the backend of [Store.Snapshot].
type snapshotBackend struct {
	Backend

	original *Store
	texts    sync.Map // by data ID

	readReports sync.Once
	reports     []sdk.Report
	unreadable  error

	readServices sync.Once
	services     map[string]bool // see [Store.listedServices]
}

// Load implements [Backend]. It does not remember an error, so that the caller can retry.
func (b *snapshotBackend) Load(ctx context.Context, dataID string) (string, error) {
	known, _ := b.texts.Load(dataID)
	if text, isKnown := known.(string); isKnown {
		return text, nil
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	text, err := b.Backend.Load(ctx, dataID)
	if err == nil {
		b.texts.Store(dataID, text)
	}
	return text, err
}

// Publish implements [Backend]. Reading a channel can publish, because the first reader of an invalid certificate
// revokes it.
func (b *snapshotBackend) Publish(ctx context.Context, dataID, content, old string) error {
	defer b.texts.Delete(dataID)
	return b.Backend.Publish(ctx, dataID, content, old)
}

// Agents implements [Backend].
func (b *snapshotBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	b.readReports.Do(func() { b.reports, b.unreadable = b.original.Agents(ctx) })
	return slices.Clone(b.reports), b.unreadable
}

// listedServices returns the services that a channel lists, as far as the channels can be read. The caller must not
// change the result.
func (s *Store) listedServices(ctx context.Context) map[string]bool {
	read := func() map[string]bool {
		services := map[string]bool{}
		names, _ := s.Channels(ctx) // without them, all services count as callers
		docs, _ := s.ReadDocuments(ctx, names)
		for _, doc := range docs {
			if doc.Channel != nil {
				for _, service := range doc.Services {
					services[service] = true
				}
			}
		}
		return services
	}
	snapshot, ok := s.backend.(*snapshotBackend)
	if !ok {
		return read()
	}
	snapshot.readServices.Do(func() { snapshot.services = read() })
	return snapshot.services
}

// withInstancesOf returns a store that answers all questions to the registry from one read of the services.
func (s *Store) withInstancesOf(ctx context.Context, services []string) (*Store, error) {
	if s.settings.ListInstances == nil || len(services) == 0 {
		return s, nil
	}
	all, err := s.settings.ListInstances(ctx, slices.Compact(slices.Sorted(slices.Values(services))))
	return s.With(WithRegistry(func(_ context.Context, wanted []string) (map[string][]Instance, error) {
		found := map[string][]Instance{}
		for _, service := range wanted {
			if instances, ok := all[service]; ok {
				found[service] = instances
			}
		}
		return found, err
	})), err
}
