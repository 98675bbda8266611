package sdk

import (
	"context"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// Source provides the rule documents. Its methods may be called concurrently.
type Source interface {
	// Load returns the current content of a document; "" if it does not exist. An error means
	// that the source could not answer.
	Load(ctx context.Context, dataID string) (string, error)
	// Watch calls changed with the document's content whenever it may have changed, until stop is
	// called. The calls may come late, twice or out of order, from any goroutine. changed does
	// not block. The content of a deleted document is "".
	Watch(dataID string, changed func(content string)) (stop func(), err error)
}

// MemorySource is a [Source] for tests that keeps documents in a map.
type MemorySource struct {
	mu            sync.Mutex
	docs          map[string]string
	watchers      map[string]map[int]func(string)
	nextWatcherID int
	err           error
}

// NewMemorySource returns a source that holds the given channels and an index that names them.
func NewMemorySource(channels ...*Channel) (*MemorySource, error) {
	s := &MemorySource{docs: map[string]string{}, watchers: map[string]map[int]func(string){}}
	index := &Index{APIVersion: APIVersion, Revision: 1, Channels: map[string]int64{}}
	for _, ch := range channels {
		doc, err := ch.Document()
		if err != nil {
			return nil, err
		}
		s.docs[ChannelDataID(ch.Name)] = doc
		index.Channels[ch.Name] = ch.Revision
	}
	doc, err := index.Document()
	if err != nil {
		return nil, err
	}
	s.docs[catalog.Index] = doc
	return s, nil
}

// Put writes a document and notifies its watchers; "" deletes it.
func (s *MemorySource) Put(dataID, content string) {
	s.mu.Lock()
	s.docs[dataID] = content
	calls := make([]func(string), 0, len(s.watchers[dataID]))
	for _, w := range s.watchers[dataID] {
		calls = append(calls, w)
	}
	s.mu.Unlock()
	for _, call := range calls {
		call(content)
	}
}

// SetError makes Load fail until it is called with nil.
func (s *MemorySource) SetError(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
}

// Load implements [Source].
func (s *MemorySource) Load(_ context.Context, dataID string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.docs[dataID], s.err
}

// Watch implements [Source].
func (s *MemorySource) Watch(dataID string, changed func(string)) (func(), error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.watchers[dataID] == nil {
		s.watchers[dataID] = map[int]func(string){}
	}
	id := s.nextWatcherID
	s.nextWatcherID++
	s.watchers[dataID][id] = changed
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.watchers[dataID], id)
	}, nil
}
