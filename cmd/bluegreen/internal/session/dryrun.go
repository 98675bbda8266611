package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// DocumentChange is a document that a dry run would have written.
type DocumentChange struct {
	DataID     string `json:"dataId"`
	OldContent string `json:"before"`
	NewContent string `json:"after"`
}

// String returns the change of the document as text. It returns "" for the history, which only
// repeats the documents.
func (w DocumentChange) String() string {
	if strings.HasPrefix(w.DataID, catalog.History) {
		return ""
	}
	return "would write " + w.DataID + "\n" + status.Compare(w.OldContent, w.NewContent) + "\n"
}

// dryRunBackend is a backend for dry runs. It keeps writes in memory, and reports that the processes
// follow them at once. It is safe for concurrent use.
type dryRunBackend struct {
	store.Backend

	mu     sync.Mutex
	docs   map[string]string
	writes []DocumentChange
}

// Load implements [store.Backend].
func (r *dryRunBackend) Load(ctx context.Context, dataID string) (string, error) {
	r.mu.Lock()
	text, written := r.docs[dataID]
	r.mu.Unlock()
	if written {
		return text, nil
	}
	return r.Backend.Load(ctx, dataID)
}

// Publish implements [store.Backend].
func (r *dryRunBackend) Publish(ctx context.Context, dataID, content, old string) error {
	now, err := r.Load(ctx, dataID)
	if err != nil {
		return err
	}
	if now != old {
		return fmt.Errorf("%s: %w", dataID, sdk.ErrConflict)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.docs[dataID] = content
	r.writes = append(r.writes, DocumentChange{dataID, old, content})
	return nil
}

// List implements [store.Lister].
func (r *dryRunBackend) List(ctx context.Context) ([]string, error) {
	backend, ok := r.Backend.(store.Lister)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	ids, err := backend.List(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	ids = slices.AppendSeq(ids, maps.Keys(r.docs))
	slices.Sort(ids)
	return slices.Compact(ids), err
}

// Agents implements [store.Backend]. It returns the reports of the live processes as if they
// already followed the written documents.
func (r *dryRunBackend) Agents(ctx context.Context) ([]sdk.Report, error) {
	reports, err := r.Backend.Agents(ctx)
	if err != nil {
		return reports, err
	}
	text, err := r.Load(ctx, catalog.Index)
	if err != nil || text == "" {
		return reports, err
	}
	ix, err := sdk.ParseIndex(text)
	if err != nil {
		return reports, nil //nolint:nilerr // the reader of the index reports the error
	}
	for name := range ix.Channels {
		text, err := r.Load(ctx, sdk.ChannelDataID(name))
		if err != nil {
			return reports, err
		}
		ch, err := sdk.ParseChannel(text)
		if err != nil {
			continue // the command that reads the channel reports the error
		}
		for i := range reports {
			markConverged(&reports[i], ch, text, ix.Revision)
		}
	}
	return reports, nil
}

// AgentsIn returns the reports in another namespace, if the real backend can read them.
func (r *dryRunBackend) AgentsIn(ctx context.Context, namespace string) ([]sdk.Report, error) {
	backend, ok := r.Backend.(interface {
		AgentsIn(context.Context, string) ([]sdk.Report, error)
	})
	if !ok {
		return nil, errors.ErrUnsupported
	}
	return backend.AgentsIn(ctx, namespace)
}

func markConverged(rep *sdk.Report, ch *sdk.Channel, text string, index int64) {
	rep.Index = max(rep.Index, index)
	was, _ := rep.Of(ch.Name)
	now := sdk.ChannelReport{Channel: ch.Name, Revision: ch.Revision, Hash: sdk.DocumentHash(text), Converged: ch.Revision, Starts: was.Starts}
	for _, w := range was.Work {
		now.Work = append(now.Work, sdk.Work{Kind: w.Kind, Name: w.Name, Drained: true, Starts: w.Starts, Revision: ch.Revision})
	}
	channels := []sdk.ChannelReport{now}
	for _, c := range rep.Channels {
		if c.Channel != ch.Name {
			channels = append(channels, c)
		}
	}
	rep.Channels = channels
}

// executeDryRun calls f with a store that writes to memory, and prints the documents that f has written.
func (c *Client) executeDryRun(conn *connect.Connection, opts []store.Option, f func(*store.Store, *connect.Connection) error) error {
	backend := newDryRunBackend(conn)
	restore := c.Out.DiscardResults() // they describe work that was not done
	opts = append(opts, store.WithObserver(c.logDryRunEvent),
		// Report each wait that would block now, and continue as if it had passed.
		store.WithForce(true), store.WithTimeout(time.Millisecond), store.WithPoll(time.Millisecond),
		store.WithSettle(0), store.WithQuiet(0), store.WithLinger(0),
	)
	err := f(store.New(backend, opts...), &connect.Connection{Backend: backend, Instances: conn.Instances, OpenBrokers: conn.OpenBrokers})
	restore()
	if c.Out.IsStructured() {
		return c.Out.EncodeIfStructured(append([]DocumentChange{}, backend.writes...), err)
	}
	for _, w := range backend.writes {
		c.Out.Printf("%s", w)
	}
	if err == nil && len(backend.writes) == 0 {
		c.Out.Printf("nothing would be written\n")
	}
	return err
}

func newDryRunBackend(conn *connect.Connection) *dryRunBackend {
	return &dryRunBackend{Backend: conn.Backend, docs: map[string]string{}}
}

// logDryRunEvent prints the events that describe the present state: warnings, and waits that would
// block now.
func (c *Client) logDryRunEvent(e store.Event) {
	switch e := e.(type) {
	case store.Warned:
		c.LogEvent(e)
	case store.Passed:
		for _, blocker := range e.Forced {
			c.Out.Logf("%s: would wait for %s: %s\n", e.Channel, e.What, blocker)
		}
	}
}
