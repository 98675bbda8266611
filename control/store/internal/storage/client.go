// Package storage reads and publishes the documents of channels, and claims services in the index.
// It never waits for processes.
package storage

import (
	"context"
	"sync"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/hooks"
	"github.com/bluegreen-go/bluegreen/control/store/internal/settings"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Backend stores the documents and the reports of the processes. store.Backend has the details.
type Backend interface {
	documents.Backend
	Agents(ctx context.Context) ([]sdk.Report, error)
}

// Client accesses a backend with one set of options. Its methods are safe for concurrent use.
type Client struct {
	Backend  Backend
	Settings *settings.Settings // must not change after the first use of the client
	state    *sharedState
}

// sharedState is the state that a client shares with its clones.
type sharedState struct {
	documents   documents.SharedState
	channels    documents.ParseCache[*sdk.Channel]
	history     historyCache
	goodbyes    roster.GoodbyeCache
	rosterPages roster.PageCache
	hooks       *hooks.State
	mu          sync.Mutex                // guards rosters
	rosters     map[string]*roster.Roster // by channel
}

// New returns a client with the default settings.
func New(backend Backend) *Client {
	return &Client{backend, settings.Default(), &sharedState{hooks: hooks.NewState(), rosters: map[string]*roster.Roster{}}}
}

// Clone returns a client with a copy of the settings. It shares all other state with s.
func (s *Client) Clone() *Client { return &Client{s.Backend, new(*s.Settings), s.state} }

// Hooks returns the runner of the client's hooks.
func (s *Client) Hooks() hooks.Runner {
	return hooks.Runner{Documents: s.Documents(), Settings: s.Settings, State: s.state.hooks}
}

// GoodbyeCache returns the cache of the processes that have shut down cleanly.
func (s *Client) GoodbyeCache() *roster.GoodbyeCache { return &s.state.goodbyes }

// SharedRoster returns the roster that all operations on the channel share.
func (s *Client) SharedRoster(channel string) *roster.Roster {
	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	if s.state.rosters[channel] == nil {
		s.state.rosters[channel] = roster.New()
	}
	return s.state.rosters[channel]
}

// Documents returns the client for the documents of the backend.
func (s *Client) Documents() documents.Client {
	return documents.Client{
		Backend: s.Backend, State: &s.state.documents, RetryTimeout: s.Settings.RetryTimeout,
		Warn: func(text string) { s.Settings.Warn("", message.Text(text)) },
	}
}
