package documents

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// slowBackend is a backend for concurrent use. Its first publish takes the given time.
type slowBackend struct {
	mu    sync.Mutex
	inner fakeBackend
	delay time.Duration
}

func (b *slowBackend) Load(ctx context.Context, dataID string) (string, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.inner.Load(ctx, dataID)
}

func (b *slowBackend) Publish(ctx context.Context, dataID, content, old string) error {
	b.mu.Lock()
	delay := b.delay
	b.delay = 0
	b.mu.Unlock()
	time.Sleep(delay)
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.inner.Publish(ctx, dataID, content, old)
}

// The revisions that arrive during one update of the index share the next one.
func TestConcurrentRevisionsShareOneIndexUpdate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &slowBackend{delay: time.Second}
		c := Client{Backend: b, State: &SharedState{}}
		var all sync.WaitGroup
		for i := range 20 {
			all.Go(func() {
				if index, err := c.RecordRevision(t.Context(), fmt.Sprint("c", i), 7); err != nil || index != int64(min(i+1, 2)) {
					t.Errorf("channel %d: got index %d, %v", i, index, err)
				}
			})
			synctest.Wait()
		}
		all.Wait()
		if ix, err := ParseIndex(b.inner.text); err != nil || len(ix.Channels) != 20 || b.inner.writes != 2 {
			t.Errorf("got %d writes and %s, %v, want 2 writes and 20 channels", b.inner.writes, b.inner.text, err)
		}
	})
}

// An update that hangs delays another caller only for maxQueueWait.
func TestHangingIndexUpdateDelaysOthersOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Client{Backend: &slowBackend{delay: time.Hour}, State: &SharedState{}}
		first := make(chan error)
		go func() { _, err := c.RecordRevision(t.Context(), "a", 1); first <- err }()
		synctest.Wait()
		began := time.Now()
		_, err := c.RecordRevision(t.Context(), "b", 1)
		took := time.Since(began)
		if err = errors.Join(err, <-first); err != nil || took != maxQueueWait {
			t.Errorf("got %v after %s, want success after %s", err, took, maxQueueWait)
		}
	})
}
