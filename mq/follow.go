package mq

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Limits of a [Follower].
const (
	followPoll  = 30 * time.Second // between two reads, plus up to 10 %
	followRead  = 10 * time.Second // timeout of one read
	followRetry = time.Second      // after a failed read while a message is held

	// lag is the minimum time for which a message of an unknown epoch is held while the process
	// reads the history again. The server that the process reads from may lag behind the server
	// that the producer read from.
	lag = 30 * time.Second

	// maxForged limits the number of remembered epochs that were never published.
	maxForged = 64
)

// Follower keeps the newest migration [History] in a process. Its methods may be called
// concurrently.
type Follower struct {
	source  sdk.Source
	log     *slog.Logger
	client  *sdk.Client
	history atomic.Pointer[History]
	held    atomic.Int64
	hurry   chan struct{} // requests an immediate read because a message is held
	older   time.Time     // start of the period in which reads return an older history; used only by run

	mu      sync.Mutex
	last    time.Time     // start time of the newest successful read; zero before the first one
	failed  error         // error of the newest read, nil if it succeeded
	changed chan struct{} // closed when the history changes and after each read
	problem error         // why the newest document was rejected
	forged  map[string]bool
	subs    map[int]func()
	nextSub int
}

// Follow reads the migration history from the source of the traffic rules and follows its changes
// until the client is shut down.
func Follow(client *sdk.Client) *Follower {
	f := &Follower{
		client: client, source: client.Source(), log: client.Logger(), hurry: make(chan struct{}, 1), changed: make(chan struct{}),
		forged: map[string]bool{}, subs: map[int]func(){},
	}
	f.history.Store(&History{APIVersion: sdk.APIVersion})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f.run(ctx)
	}()
	client.AddPart("mq history", followed{f})
	client.OnShutdown(sdk.StopClients, "mq history", func(ctx context.Context) error {
		cancel()
		select {
		case <-ended:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
	return f
}

// History returns the newest history. Before the first read, and if there is no document, it
// returns the empty history at epoch 0.
func (f *Follower) History() *History { return f.history.Load() }

// Held returns the number of messages that currently wait for a newer history.
func (f *Follower) Held() int64 { return f.held.Load() }

// Problem returns why the current document was rejected, or nil. A document is rejected if it
// cannot be parsed or if it changes a published epoch.
func (f *Follower) Problem() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.problem
}

// Loaded blocks until a valid document was read. If ctx ends first, it returns an error with the
// cause.
func (f *Follower) Loaded(ctx context.Context) error {
	for {
		f.mu.Lock()
		ok, changed, err := f.followed(), f.changed, errors.Join(f.problem, f.failed)
		f.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("document %s: %w", DataID, errors.Join(err, context.Cause(ctx)))
		}
	}
}

// followed reports whether the process knows the current history. The caller holds f.mu.
func (f *Follower) followed() bool { return !f.last.IsZero() && f.problem == nil }

// behind returns the entry for the process's report if the process does not know the current
// history.
func (f *Follower) behind() (blind []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.followed() {
		blind = append(blind, "mq: history of handovers")
	}
	return blind
}

// subscribe registers changed, which is called after each change of the history until the caller
// calls stop. changed must not block.
func (f *Follower) subscribe(changed func()) (stop func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	id := f.nextSub
	f.nextSub++
	f.subs[id] = changed
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.subs, id)
	}
}

func (f *Follower) run(ctx context.Context) {
	pushed := make(chan string, 16)
	var stop func()
	defer func() {
		if stop != nil {
			stop()
		}
	}()
	for wait := time.Duration(0); ; {
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case doc := <-pushed:
			timer.Stop()
			f.judge(doc, false)
			wait = followPoll
			continue
		case <-f.hurry:
			timer.Stop()
		case <-timer.C:
		}
		if stop == nil {
			stop = f.watch(pushed)
		}
		if f.read(ctx) {
			wait = followPoll + rand.N(followPoll/10)
		} else {
			wait = min(max(2*wait, followRetry), followPoll)
		}
	}
}

// watch subscribes to changes of the document. It returns nil if the source refuses the
// subscription.
func (f *Follower) watch(pushed chan<- string) (stop func()) {
	stop, err := f.source.Watch(DataID, func(doc string) {
		select {
		case pushed <- doc:
		default: // the next poll reads it
		}
	})
	if err != nil {
		f.log.Warn("bluegreen: cannot watch", "document", DataID, "error", err)
		return nil
	}
	return stop
}

// read loads the document and reports whether the source returned it.
func (f *Follower) read(ctx context.Context) bool {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, followRead)
	defer cancel()
	doc, err := f.source.Load(ctx, DataID)
	if err == nil {
		f.judge(doc, true)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failed = err // the client logs an unreachable source
	if err == nil {
		f.last = began
	}
	f.wake()
	return err == nil
}

// judge adopts a document if it continues the current history. An older document may arrive late:
// by a push, or for up to lag also by a read from a server that lags behind.
func (f *Follower) judge(doc string, read bool) {
	before := f.history.Load()
	h, err := ParseHistory(doc)
	older := err == nil && h.before(before) && before.Follows(h) == nil
	if !older {
		f.older = time.Time{}
	} else if f.older.IsZero() {
		f.older = time.Now()
	}
	if older && (!read || time.Since(f.older) < lag) {
		return
	}
	if err == nil {
		err = h.Follows(before)
	}
	if err == nil && h.before(before) {
		err = fmt.Errorf("%w: revision %d after %d", ErrRewritten, h.Revision, before.Revision)
	}
	f.mu.Lock()
	told := f.problem != nil && err != nil && f.problem.Error() == err.Error()
	f.problem = err
	f.mu.Unlock()
	switch {
	case err != nil && !told:
		f.log.Error("bluegreen: the history of handovers is not followed", "document", DataID, "epoch", before.Epoch, "error", err)
	case err == nil && (before.before(h) || !h.equal(before)):
		f.history.Store(h)
		if !h.equal(before) {
			f.log.Info("bluegreen: handovers", "epoch", h.Epoch, "prepared", len(h.Prepared))
		}
		f.announce()
	}
}

// announce notifies the subscribers of a new history.
func (f *Follower) announce() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.wake()
	for _, call := range f.subs {
		call()
	}
	f.client.Recheck() // the report of the process contains the history's epoch
}

// wake wakes all goroutines that wait for f.changed. The caller holds f.mu.
func (f *Follower) wake() {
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
	return f.hold(ctx, sub, s)
}

func (f *Follower) hold(ctx context.Context, sub Subscription, s Stamp) (Ownership, error) {
	f.held.Add(1)
	defer f.held.Add(-1)
	// A read that starts later returns every epoch that was published before the message was sent.
	settled := time.Now().Add(lag)
	key := s.Property()
	poke(f.hurry)
	retry := time.NewTicker(followRetry)
	defer retry.Stop()
	for {
		f.mu.Lock()
		o := Owner(f.history.Load(), sub, s)
		late := !f.last.Before(settled) && f.problem == nil
		if o.Ahead && late && len(f.forged) < maxForged && !f.forged[key] {
			f.forged[key] = true
			f.log.Warn("bluegreen: messages of an epoch that was never published belong to the base group", "epoch", key, "subscription", sub.String())
		}
		forged, changed := f.forged[key] || late, f.changed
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
			poke(f.hurry)
		case <-ctx.Done():
			return Ownership{}, fmt.Errorf("bluegreen: a message of epoch %s is held: %w", key, errors.Join(context.Cause(ctx), f.Problem()))
		}
	}
}

func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
