package line

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/condition"
)

const (
	followPoll  = 30 * time.Second // approximate time between two reads, which detect lost pushes
	followRead  = 10 * time.Second // timeout of one read
	followRetry = time.Second      // delay after the first failed read
	followSlow  = 5 * time.Second  // maximum delay after further failed reads

	// lag is how long reads may return an older document before this counts as a problem. A
	// lagging server of a cluster can cause it.
	lag = 30 * time.Second
)

// Follower follows the newest document of a line and counts the units of this process. Its
// methods may be called concurrently.
type Follower struct {
	client *sdk.Client
	name   string
	now    atomic.Pointer[Chooser] // nil: no line was read yet; guarded by mu for writes

	mu      sync.Mutex
	open    map[string]int64 // units in progress by set
	done    bool
	book    notebook
	asked   bool          // the source has answered at least once
	problem error         // reason why the newest document is not followed
	failed  error         // error of the last read
	changed chan struct{} // closed when one of the fields above changes

	idle chan struct{} // signals that a closed set may have no more units

	held held // owned by run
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
	return optionFunc(func(f *Follower) { f.book.notes = notes })
}

// Follow reads a line from the source of the client's rules and follows it until the client shuts
// down. Call it only once per line in a process: it starts one goroutine that checks the documents
// and one that writes the notes.
func Follow(client *sdk.Client, name string, opts ...Option) *Follower {
	notes, _ := client.Source().(Notes)
	f := &Follower{
		client: client, name: name, open: map[string]int64{}, changed: make(chan struct{}), idle: make(chan struct{}, 1), book: newNotebook(client, notes),
		held: held{name: name, lists: map[string]*condition.List{}, problems: map[string]error{}, older: map[string]time.Time{}},
	}
	for _, o := range opts {
		o.apply(f)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		var notes sync.WaitGroup
		notes.Go(func() { f.keepNotes(ctx) })
		f.run(ctx)
		notes.Wait()
	}()
	client.AddPart("line "+name, follower{f})
	client.OnShutdown(sdk.StopJobs, "line "+name, func(context.Context) error { f.leave(); return nil })
	client.OnShutdown(sdk.StopClients, "line "+name, func(ctx context.Context) error {
		cancel()
		select {
		case <-ended:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if f.Line() != nil {
			f.tidy(ctx, true)
		}
		return nil
	})
	return f
}

// Line returns the newest document, or nil if none was read yet.
func (f *Follower) Line() *Line {
	if c := f.now.Load(); c != nil {
		return c.line
	}
	return nil
}

// Loaded blocks until there is a line to follow. If the source has answered without a valid line,
// Loaded does not wait but returns an error. The error wraps [ErrNoLine] if the line does not
// exist.
func (f *Follower) Loaded(ctx context.Context) error {
	for f.now.Load() == nil {
		f.mu.Lock()
		asked, changed, err := f.asked, f.changed, errors.Join(f.problem, f.failed)
		f.mu.Unlock()
		if asked && f.now.Load() == nil {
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

// leave makes the follower reject new units.
func (f *Follower) leave() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done = true
	f.client.Recheck()
}

// follower is the Follower in its role as a part of the client.
type follower struct{ f *Follower }

// Behind implements [sdk.Part]. A line never delays the convergence of a channel.
func (follower) Behind(*sdk.Channel) []string { return nil }

// Lines implements [sdk.Liner].
func (p follower) Lines() []sdk.LineReport {
	f := p.f
	f.mu.Lock()
	defer f.mu.Unlock()
	r := sdk.LineReport{Line: f.name}
	if err := cmp.Or(f.problem, f.book.err); err != nil {
		r.Problem = err.Error()
	}
	l := f.Line()
	if l == nil {
		return []sdk.LineReport{r}
	}
	r.Revision = l.Revision
	for _, name := range slices.Sorted(maps.Keys(f.open)) {
		s := l.Set(name)
		r.Open = append(r.Open, sdk.Units{Set: name, Count: f.open[name], Closed: s == nil || s.Closed > 0})
	}
	return []sdk.LineReport{r}
}

// push is a document that has changed.
type push struct{ dataID, text string }

// run is the only goroutine that checks documents.
func (f *Follower) run(ctx context.Context) {
	pushed, watched := make(chan push, 16), map[string]func(){}
	defer func() {
		for _, stop := range watched {
			stop()
		}
	}()
	for wait := time.Duration(0); ; {
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case p := <-pushed:
			timer.Stop()
			wait = followPoll
			f.held.take(p.dataID, p.text, false)
			if f.held.complete() {
				f.install(nil)
				continue
			}
		case <-timer.C:
		}
		err := f.read(ctx, watched, pushed)
		f.install(err)
		if err == nil {
			wait = followPoll + rand.N(followPoll/10)
		} else {
			wait = min(max(2*wait, followRetry), followSlow)
		}
	}
}

// read reads the line's document, and then the lists that it names.
func (f *Follower) read(ctx context.Context, watched map[string]func(), pushed chan<- push) error {
	for done := 0; ; done++ {
		wanted := f.held.wanted()
		if done >= len(wanted) {
			return nil
		}
		id := wanted[done]
		if watched[id] == nil {
			f.watch(id, watched, pushed)
		}
		text, err := f.load(ctx, id)
		if err != nil {
			return err // the client logs a source that does not answer
		}
		f.held.take(id, text, true)
	}
}

func (f *Follower) load(ctx context.Context, dataID string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, followRead)
	defer cancel()
	return f.client.Source().Load(ctx, dataID)
}

func (f *Follower) watch(dataID string, watched map[string]func(), pushed chan<- push) {
	stop, err := f.client.Source().Watch(dataID, func(text string) {
		select {
		case pushed <- push{dataID, text}:
		default: // the next poll reads it
		}
	})
	if err != nil {
		f.client.Logger().Warn("bluegreen: cannot watch", "document", dataID, "error", err)
		return
	}
	watched[dataID] = stop
}

// install makes the documents that were read effective for new units, and records errors.
func (f *Follower) install(failed error) {
	problem := f.held.problem()
	f.mu.Lock()
	defer f.mu.Unlock()
	before := f.now.Load()
	if f.held.line != nil && f.held.dirty && f.held.complete() {
		f.held.dirty = false
		f.now.Store(f.held.chooser())
		poke(f.idle) // the new revision may have closed sets
		if l := f.held.line; before == nil || before.line != l {
			f.client.Logger().Info("bluegreen: line", "line", l.Name, "revision", l.Revision, "current", l.Current, "previous", l.Previous, "percent", l.Percent)
		}
	}
	if problem != nil && (f.problem == nil || f.problem.Error() != problem.Error()) {
		f.client.Logger().Warn("bluegreen: a line is not followed", "line", f.name, "error", problem)
	}
	f.problem, f.failed, f.asked = problem, failed, f.asked || failed == nil
	close(f.changed)
	f.changed = make(chan struct{})
	f.client.Recheck()
}
