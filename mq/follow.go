package mq

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Limits of a [Follower].
const (
	historyRetryDelay = time.Second // after a failed read while a message waits

	// maxServerLag is the minimum time for which a message of an unknown epoch waits while the process
	// reads the history again. The server that the process reads from may lag behind the server
	// that the producer read from.
	maxServerLag = follow.MaxLag

	// maxUnpublishedEpochs limits the number of remembered epochs that were never published.
	maxUnpublishedEpochs = 64
)

// Follower keeps the newest migration [History] in a process. Its methods may be called
// concurrently.
type Follower struct {
	loop                  *follow.Follower
	log                   *slog.Logger
	client                *sdk.Client
	history               atomic.Pointer[History]
	messagesAwaitingEpoch atomic.Int64
	lagFilter             follow.Lag // used only by loop
	document              string     // document of history; used only by loop
	hasRestoredHistory    bool       // used only by loop

	mu                sync.Mutex
	lastRead          time.Time     // start time of the newest successful read; zero before the first one
	readErr           error         // error of the newest read, nil if it succeeded
	changed           chan struct{} // closed when the history changes and after each read
	rejectionErr      error         // why the newest document was rejected
	unpublishedEpochs map[string]bool
	subscribers       map[int]func()
	nextSubscriberID  int
}

// Follow reads the migration history from the source of the traffic rules and follows its changes
// until the client is shut down.
func Follow(client *sdk.Client) *Follower {
	f := &Follower{
		client: client, log: client.Logger(), lagFilter: follow.Lag{}, changed: make(chan struct{}),
		unpublishedEpochs: map[string]bool{}, subscribers: map[int]func(){},
	}
	f.history.Store(&History{APIVersion: sdk.APIVersion})
	f.loop = follow.New(follow.Config{
		Source: client.Source(), Logger: f.log, RetryFirst: historyRetryDelay, RetryMax: follow.PollInterval,
		Apply: f.applyPushedDocuments, Read: f.loadDocument,
	})
	client.AddPart("mq history", followerPart{f})
	client.OnShutdown(sdk.StopClients, "mq history", follow.Go(f.loop.Run))
	return f
}

// History returns the newest history. Before the first read, and if there is no document, it
// returns the empty history at epoch 0.
func (f *Follower) History() *History { return f.history.Load() }

// Held returns the number of messages that currently wait for a newer history.
func (f *Follower) Held() int64 { return f.messagesAwaitingEpoch.Load() }

// Problem returns why the current document was rejected, or nil. A document is rejected if it
// cannot be parsed or if it changes a published epoch.
func (f *Follower) Problem() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.rejectionErr
}

// Loaded blocks until a valid document was read. If ctx ends first, it returns an error with the
// cause.
func (f *Follower) Loaded(ctx context.Context) error {
	for {
		f.mu.Lock()
		ok, changed, err := f.isCurrent(), f.changed, errors.Join(f.rejectionErr, f.readErr)
		f.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return message.AboutDocument.NewError(catalog.Migrations, errors.Join(err, context.Cause(ctx)))
		}
	}
}

// isCurrent reports whether the process knows the current history. The caller holds f.mu.
func (f *Follower) isCurrent() bool { return !f.lastRead.IsZero() && f.rejectionErr == nil }

// blockers returns the entry for the process's report if the process does not know the current
// history.
func (f *Follower) blockers() (blind []sdk.Blocker) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.isCurrent() {
		blind = append(blind, wiretext.MigrationHistoryNotLoaded.New())
	}
	return blind
}

// subscribe registers changed, which is called after each change of the history until the caller
// calls stop. changed must not block.
func (f *Follower) subscribe(changed func()) (stop func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	id := f.nextSubscriberID
	f.nextSubscriberID++
	f.subscribers[id] = changed
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.subscribers, id)
	}
}

func (f *Follower) applyPushedDocuments(pushed map[string][]string) (poll bool) {
	for _, doc := range pushed[catalog.Migrations] {
		f.applyDocument(doc, false)
	}
	return false
}

// loadDocument loads the document on a poll.
func (f *Follower) loadDocument(ctx context.Context, poll bool) error {
	if !poll {
		return nil
	}
	f.loop.Watch(catalog.Migrations)
	began := time.Now()
	doc, err := f.loop.Load(ctx, catalog.Migrations)
	if err == nil {
		f.applyDocument(doc, true)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.readErr = err // the client logs an unreachable source
	if err == nil {
		f.lastRead = began
	}
	f.wakeWaiters()
	return err
}

// applyDocument adopts a document if it continues the current history. An older document may arrive late:
// by a push, or for up to maxServerLag also by a read from a server that lags behind.
func (f *Follower) applyDocument(doc string, read bool) {
	if !f.hasRestoredHistory {
		f.restoreSavedHistory(doc)
	}
	defer f.saveHistory(doc)
	before := f.history.Load()
	h, err := ParseHistory(doc)
	older := err == nil && h.isOlderThan(before) && before.follows(h) == nil
	if f.lagFilter.IsWithinGracePeriod(catalog.Migrations, older, read) {
		return
	}
	if err == nil {
		err = h.follows(before)
	}
	if err == nil && h.isOlderThan(before) {
		err = fmt.Errorf("%w: revision %d is older than the known revision %d", ErrRewritten, h.Revision, before.Revision)
	}
	f.mu.Lock()
	logged := f.rejectionErr != nil && err != nil && f.rejectionErr.Error() == err.Error()
	f.rejectionErr = err
	f.mu.Unlock()
	switch {
	case err != nil && !logged:
		f.log.Error("bluegreen: rejected a new migration history; keeping the previous version", "document", catalog.Migrations, "epoch", before.Epoch, "error", err)
	case err == nil && (before.isOlderThan(h) || !h.equal(before)):
		f.history.Store(h)
		if !h.equal(before) {
			f.log.Info("bluegreen: applied a new migration history", "epoch", h.Epoch, "prepared", len(h.Prepared))
		}
		f.notifySubscribers()
	}
}

// notifySubscribers notifies the subscribers of a new history.
func (f *Follower) notifySubscribers() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.wakeWaiters()
	for _, call := range f.subscribers {
		call()
	}
	f.client.Recheck() // the report of the process contains the history's epoch
}

// wakeWaiters wakes all goroutines that wait for f.changed. The caller holds f.mu.
func (f *Follower) wakeWaiters() {
	close(f.changed)
	f.changed = make(chan struct{})
}

// Owner returns the group of the subscription that owns a message. If the epoch of the message is
// not known yet, Owner blocks and reads the history again until the epoch is known. It returns an
// error only if ctx ends first. If the epoch is still unknown after 30 s, it was never published:
// the base group owns this message and all later messages of that epoch.
func (f *Follower) Owner(ctx context.Context, sub Subscription, s Stamp) (Ownership, error) {
	if o := Owner(f.history.Load(), sub, s); !o.Ahead {
		return o, nil
	}
	return f.awaitEpoch(ctx, sub, s)
}

func (f *Follower) awaitEpoch(ctx context.Context, sub Subscription, s Stamp) (Ownership, error) {
	f.messagesAwaitingEpoch.Add(1)
	defer f.messagesAwaitingEpoch.Add(-1)
	// A read that starts later returns every epoch that was published before the message was sent.
	conclusive := time.Now().Add(maxServerLag)
	key := s.Property()
	f.loop.Poll()
	retry := time.NewTicker(historyRetryDelay)
	defer retry.Stop()
	for {
		f.mu.Lock()
		o := Owner(f.history.Load(), sub, s)
		late := !f.lastRead.Before(conclusive) && f.rejectionErr == nil
		if o.Ahead && late && len(f.unpublishedEpochs) < maxUnpublishedEpochs && !f.unpublishedEpochs[key] {
			f.unpublishedEpochs[key] = true
			f.log.Warn("bluegreen: a message carries an epoch that was never published; the base group handles such messages", "epoch", key, "subscription", sub.String())
		}
		forged, changed := f.unpublishedEpochs[key] || late, f.changed
		f.mu.Unlock()
		switch {
		case !o.Ahead:
			return o, nil
		case forged:
			return Ownership{Foreign: true}, nil
		}
		select {
		case <-changed:
		case <-retry.C:
			f.loop.Poll()
		case <-ctx.Done():
			return Ownership{}, fmt.Errorf("bluegreen: stopped waiting for the migration history to contain epoch %s of a message: %w", key, errors.Join(context.Cause(ctx), f.Problem()))
		}
	}
}
