package configclient

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/util"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// PollInterval is the time between two checks of all watched documents. A check is one request.
const PollInterval = 30 * time.Second

var retryPolicy = backoff.Policy{First: 200 * time.Millisecond, Max: 5 * time.Second, Jitter: true}

// Listener reports the changes of documents. Its methods may be called concurrently, also before it has a [Client].
type Listener struct {
	onRefusal func(error)
	wake      wake.Signal
	isRefused bool // only run uses it

	mu        sync.Mutex
	checksums map[string]string // by data ID: of the content that the callers know
	callbacks map[string]map[*func(string)]bool
	readAt    map[string]time.Time // the last read of a document without a watch
	pending   map[string]bool      // documents to compare with the server
	pushed    map[string]bool      // documents that the server has announced as changed
}

// documentServer is the part of a [Client] that a listener uses.
type documentServer interface {
	listen(checksums map[string]string) (changed []string, err error)
	query(dataID string) (string, error)
}

// NewListener returns a listener that calls onRefusal when the server begins to refuse pushes of
// documents that are readable. Their changes then arrive after up to [PollInterval].
func NewListener(onRefusal func(error)) *Listener {
	return &Listener{
		onRefusal: onRefusal, wake: wake.NewSignal(), readAt: map[string]time.Time{},
		checksums: map[string]string{}, callbacks: map[string]map[*func(string)]bool{}, pending: map[string]bool{}, pushed: map[string]bool{},
	}
}

// Watch calls changed in a new goroutine for each new content of a document, until stop is called.
func (l *Listener) Watch(dataID string, changed func(content string)) (stop func()) {
	l.mu.Lock()
	if l.callbacks[dataID] == nil {
		l.callbacks[dataID] = map[*func(string)]bool{}
	}
	l.callbacks[dataID][&changed] = true
	l.mu.Unlock()
	l.check(dataID)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if delete(l.callbacks[dataID], &changed); len(l.callbacks[dataID]) == 0 {
			delete(l.callbacks, dataID)
		}
	}
}

// recordRead makes a content the one that a later watch begins with.
func (l *Listener) recordRead(dataID, content string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.callbacks[dataID] == nil {
		l.checksums[dataID], l.readAt[dataID] = util.Md5(content), time.Now()
	}
}

// readMemory is how long a watch can begin with the content of a read. A later watch delivers the content again.
const readMemory = 10 * time.Minute

// forgetUnusedDocuments keeps the listener from growing: each release has documents with new names.
func (l *Listener) forgetUnusedDocuments() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for dataID := range l.checksums {
		if l.callbacks[dataID] == nil && time.Since(l.readAt[dataID]) > readMemory {
			delete(l.checksums, dataID)
			delete(l.readAt, dataID)
		}
	}
}

func (l *Listener) check(dataID string) {
	l.markPending(dataID)
	l.wake.Notify()
}

// notePush makes the listener read a document without a comparison. A push reaches all processes at once,
// so each request that it causes counts towards the rate limits of Nacos many times.
func (l *Listener) notePush(dataID string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pushed[dataID] = true
	l.wake.Notify()
}

// takePushed returns the pushed documents that are watched.
func (l *Listener) takePushed() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	dataIDs := slices.DeleteFunc(slices.Sorted(maps.Keys(l.pushed)), func(dataID string) bool { return l.callbacks[dataID] == nil })
	clear(l.pushed)
	return dataIDs
}

// readPushed reads the pushed documents. It leaves a document to the next comparison if its read fails.
func (l *Listener) readPushed(ctx context.Context, server documentServer) {
	for _, dataID := range l.takePushed() {
		content, err := server.query(dataID)
		if ctx.Err() != nil {
			return
		}
		if err != nil || l.deliver(dataID, content) {
			l.markPending(dataID)
		}
	}
}

func (l *Listener) checkAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for dataID := range l.callbacks {
		l.pending[dataID] = true
	}
	l.wake.Notify()
}

func (l *Listener) markPending(dataIDs ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, dataID := range dataIDs {
		l.pending[dataID] = true
	}
}

// takePending returns the checksums of the pending documents that are watched.
func (l *Listener) takePending() map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	checksums := map[string]string{}
	for dataID := range l.pending {
		if l.callbacks[dataID] != nil {
			checksums[dataID] = l.checksums[dataID]
		}
	}
	clear(l.pending)
	return checksums
}

func (l *Listener) run(ctx context.Context, server documentServer) {
	poll := time.NewTicker(PollInterval)
	defer poll.Stop()
	for delays := retryPolicy.Start(); ctx.Err() == nil; {
		var retry <-chan time.Time
		l.readPushed(ctx, server)
		if checksums := l.takePending(); len(checksums) == 0 || l.reconcile(ctx, server, checksums) == nil {
			delays.Reset()
		} else {
			l.markPending(slices.Collect(maps.Keys(checksums))...)
			retry = time.After(delays.Next())
		}
		select {
		case <-ctx.Done():
		case <-l.wake:
		case <-retry:
		case <-poll.C:
			l.forgetUnusedDocuments()
			l.checkAll()
		}
	}
}

// reconcile subscribes to the documents and reads those that have changed. If the server refuses the
// subscription, it reads all of them.
func (l *Listener) reconcile(ctx context.Context, server documentServer, checksums map[string]string) (failure error) {
	changed, listenErr := server.listen(checksums)
	if IsForbidden(listenErr) {
		changed = slices.Collect(maps.Keys(checksums))
	} else if listenErr != nil {
		return listenErr
	}
	for _, dataID := range changed {
		content, err := server.query(dataID)
		if ctx.Err() != nil || err != nil && !concernsOneDocument(err) {
			return err
		}
		if err != nil {
			failure = err // one unreadable document must not hide the others
		} else if l.deliver(dataID, content) {
			l.check(dataID) // the console shows the checksum of the last subscription
		}
	}
	if failure != nil {
		return failure
	}
	isNew := listenErr != nil && !l.isRefused
	if l.isRefused = listenErr != nil; isNew {
		l.onRefusal(listenErr)
		return listenErr // the login may have succeeded between the two requests
	}
	return nil
}

// concernsOneDocument reports whether the server may answer reads of other documents after this error.
func concernsOneDocument(err error) bool {
	refused, ok := errors.AsType[*refusal.Error](err)
	return ok && refused.Code != 0 && refused.Cause != refusal.Throttled
}

// deliver calls the callbacks of a document if the content is new.
func (l *Listener) deliver(dataID, content string) (isNew bool) {
	sum := util.Md5(content) // "" for a missing document
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.checksums[dataID] == sum {
		return false
	}
	l.checksums[dataID] = sum
	for changed := range l.callbacks[dataID] {
		go (*changed)(content)
	}
	return true
}
