package line

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/rules/follow"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	firstRetryDelay = time.Second     // delay after the first failed read
	maxRetryDelay   = 5 * time.Second // maximum delay after further failed reads
)

// Follower follows the newest document of a line and counts the units of this process. Its
// methods may be called concurrently.
type Follower struct {
	client  *sdk.Client
	name    string
	loop    *follow.Follower
	chooser atomic.Pointer[Chooser] // nil: no line was read yet; guarded by mu for writes

	mu                sync.Mutex
	runningUnits      map[string]int64 // units in progress by set
	isShuttingDown    bool
	usage             usageRecorder
	hasSourceAnswered bool          // the source has answered at least once
	problem           error         // reason why the newest document is not followed
	readErr           error         // error of the last read
	changed           chan struct{} // closed when one of the fields above changes

	setIdleSignal wake.Signal // signals that a closed set may have no more units

	docs documentSet // owned by loop
}

// Option configures [Follow].
type Option interface{ apply(*Follower) }

type optionFunc func(*Follower)

func (f optionFunc) apply(to *Follower) { f(to) }

// WithNotes sets where the process records the sets on which it has units. The default is the
// source of the rules, if it is writable. Write access to the rules allows control over
// production traffic. A service that must not have it needs a separate group for its notes; pass
// the name of that group to the command bluegreen line with --notes-group.
func WithNotes(notes Notes) Option {
	return optionFunc(func(f *Follower) { f.usage.store = notes })
}

// Follow reads a line from the source of the client's rules and follows it until the client shuts
// down. Call it only once per line in a process: it starts one goroutine that checks the documents
// and one that writes the notes.
func Follow(client *sdk.Client, name string, opts ...Option) *Follower {
	notes, _ := client.Source().(Notes)
	f := &Follower{
		client: client, name: name, runningUnits: map[string]int64{}, changed: make(chan struct{}), setIdleSignal: wake.NewSignal(), usage: newUsageRecorder(client, notes),
		docs: documentSet{name: name, lists: map[string]*condition.List{}, isAccepted: map[string]bool{}, problems: map[string]error{}, stalenessTracker: follow.Lag{}},
	}
	for _, o := range opts {
		o.apply(f)
	}
	f.loop = follow.New(follow.Config{
		Source: client.Source(), Logger: client.Logger(), RetryFirst: firstRetryDelay, RetryMax: maxRetryDelay,
		Apply: f.applyPushes, Read: f.read,
	})
	stop := follow.Go(func(ctx context.Context) {
		var notes sync.WaitGroup
		notes.Go(func() { f.usageSyncLoop(ctx) })
		f.loop.Run(ctx)
		notes.Wait()
	})
	client.AddPart("line "+name, followerPart{f})
	client.OnShutdown(sdk.StopJobs, "line "+name, func(context.Context) error { f.rejectNewUnits(); return nil })
	client.OnShutdown(sdk.StopClients, "line "+name, func(ctx context.Context) error {
		if err := stop(ctx); err != nil {
			return err
		}
		if f.Line() != nil {
			f.flushUsage(ctx, true)
		}
		return nil
	})
	return f
}

// Line returns the newest document, or nil if none was read yet.
func (f *Follower) Line() *Line {
	if c := f.chooser.Load(); c != nil {
		return c.document
	}
	return nil
}

// loaded blocks until there is a line to follow. If the source has answered without a valid line,
// Loaded does not wait but returns an error. The error wraps [ErrNoLine] if the line does not
// exist.
func (f *Follower) loaded(ctx context.Context) error {
	for f.chooser.Load() == nil {
		f.mu.Lock()
		isLoaded := f.chooser.Load() != nil // changed signals only what happens from now on
		answered, changed, err := f.hasSourceAnswered, f.changed, errors.Join(f.problem, f.readErr)
		f.mu.Unlock()
		switch {
		case isLoaded:
			return nil
		case answered:
			return f.errorf("%w", err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return f.errorf("%w", errors.Join(err, context.Cause(ctx)))
		}
	}
	return nil
}

// rejectNewUnits makes the follower reject new units.
func (f *Follower) rejectNewUnits() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isShuttingDown = true
	f.client.Recheck()
}

// followerPart is the Follower in its role as a part of the client.
type followerPart struct{ follower *Follower }

// Behind implements [sdk.Part]. A line never delays the convergence of a channel.
func (followerPart) Behind(*sdk.Channel) []sdk.Blocker { return nil }

// Section implements [sdk.SectionPart].
func (p followerPart) Section() any {
	f := p.follower
	f.mu.Lock()
	defer f.mu.Unlock()
	r := sdk.LineReport{Line: f.name}
	if err := cmp.Or(f.problem, f.usage.err); err != nil {
		r.Problem = err.Error()
	}
	l := f.Line()
	if l == nil {
		return r
	}
	r.Revision = l.Revision
	for _, name := range slices.Sorted(maps.Keys(f.runningUnits)) {
		s := l.Set(name)
		r.Open = append(r.Open, sdk.Units{Set: name, Count: f.runningUnits[name], Closed: s == nil || s.Closed > 0})
	}
	return r
}

// applyPushes requests a poll if the pushed line names a list that was not read yet.
func (f *Follower) applyPushes(pushed map[string][]string) (poll bool) {
	for dataID, texts := range pushed {
		for _, text := range texts {
			if f.docs.apply(dataID, text, false); f.docs.isComplete() {
				f.installDocuments(nil)
			}
		}
	}
	return !f.docs.isComplete()
}

// read reads the line's document on a poll, and then the outdated lists that it names.
func (f *Follower) read(ctx context.Context, poll bool) error {
	if !poll {
		return nil
	}
	for i := 0; i < len(f.docs.neededDataIDs()); i++ { // the first document changes the list
		dataID := f.docs.neededDataIDs()[i]
		if i == 0 {
			f.loop.Watch(dataID)
		} else if f.docs.hasCurrentList(dataID, f.client.Rules().Index()) {
			f.loop.Watch(dataID) // it may have failed before
			continue
		}
		text, err := f.loop.Load(ctx, dataID)
		f.loop.Watch(dataID) // before the read, the watch would download a list too
		if err != nil {
			f.installDocuments(err) // the client logs an unreachable source
			return err
		}
		f.docs.apply(dataID, text, true)
	}
	f.installDocuments(nil)
	return nil
}

// installDocuments makes the documents that were read effective for new units, and records errors.
func (f *Follower) installDocuments(failed error) {
	problem := f.docs.problem()
	f.mu.Lock()
	defer f.mu.Unlock()
	before := f.chooser.Load()
	if f.docs.document != nil && f.docs.hasChanged && f.docs.isComplete() {
		f.docs.hasChanged = false
		f.chooser.Store(f.docs.chooser())
		f.setIdleSignal.Notify() // the new revision may have closed sets
		if l := f.docs.document; before == nil || before.document != l {
			f.client.Logger().Info("bluegreen: line", "line", l.Name, "revision", l.Revision, "current", l.Current, "previous", l.Previous, "percent", l.Percent)
		}
	}
	if problem != nil && (f.problem == nil || f.problem.Error() != problem.Error()) {
		f.client.Logger().Warn("bluegreen: a version set document was refused", "line", f.name, "error", problem)
	}
	f.problem, f.readErr, f.hasSourceAnswered = problem, failed, f.hasSourceAnswered || failed == nil
	close(f.changed)
	f.changed = make(chan struct{})
	f.client.Recheck()
}
