package store

import (
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/skew"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Store accesses a backend with one set of options. Its methods are safe for concurrent use.
type Store struct {
	backend  Backend
	settings *settings // must not change after the first use of the client
	state    *sharedState
}

// sharedState is the state that a client shares with its clones.
type sharedState struct {
	documents    documents.SharedState
	channels     documents.ParseCache[*sdk.Channel]
	index        documents.ParseCache[*sdk.Index]
	history      historyCache
	goodbyes     roster.GoodbyeCache
	rosterPages  roster.PageCache
	reportClocks skew.Reports
	heartbeats   skew.Heartbeats
	hooks        *hookState
	mu           sync.Mutex                // guards rosters
	rosters      map[string]*roster.Roster // by channel
}

// New returns a store over a backend.
func New(backend Backend, opts ...Option) *Store {
	state := &sharedState{hooks: newHookState(), rosters: map[string]*roster.Roster{}}
	return (&Store{backend, defaultSettings(), state}).With(opts...)
}

// With returns a store with additional options. It shares the state of s, such as the processes
// that s has seen.
func (s *Store) With(opts ...Option) *Store {
	next := &Store{s.backend, new(*s.settings), s.state}
	for _, o := range opts {
		o.apply(next.settings)
	}
	return next
}

// newHookRunner returns the runner of the client's hooks.
func (s *Store) newHookRunner() hookRunner {
	return hookRunner{Documents: s.Documents(), Settings: s.settings, State: s.state.hooks}
}

// goodbyeCache returns the cache of the processes that have shut down cleanly.
func (s *Store) goodbyeCache() *roster.GoodbyeCache { return &s.state.goodbyes }

// sharedRoster returns the roster that all operations on the channel share.
func (s *Store) sharedRoster(channel string) *roster.Roster {
	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	if s.state.rosters[channel] == nil {
		s.state.rosters[channel] = roster.New()
	}
	return s.state.rosters[channel]
}
