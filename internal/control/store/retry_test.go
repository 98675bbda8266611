package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// failingBackend is a backend that returns an error until a given time.
type failingBackend struct {
	*Memory
	err       error
	outageEnd time.Time
	attempts  int
}

func (b *failingBackend) isFailing() bool {
	b.attempts++
	return b.err != nil && time.Now().Before(b.outageEnd)
}

func (b *failingBackend) Load(ctx context.Context, dataID string) (string, error) {
	if b.isFailing() {
		return "", b.err
	}
	return b.Memory.Load(ctx, dataID)
}

func (b *failingBackend) Publish(ctx context.Context, dataID, content, old string) error {
	if b.isFailing() {
		return b.err
	}
	return b.Memory.Publish(ctx, dataID, content, old)
}

// An operation survives a short outage of the backend between two publishes. It fails if the
// backend was never available, refuses the request, or stays unavailable.
func TestOperationRetriesUntilRetryTimeout(t *testing.T) {
	away := errors.New("client not connected")
	for _, c := range []struct {
		name  string
		err   error
		lasts time.Duration
		fresh bool // the backend has not responded to the store yet
		fails bool
		took  time.Duration // at most
	}{
		{name: "away for a moment", err: away, lasts: 20 * time.Second, took: 40 * time.Second},
		{name: "never there", err: away, lasts: 20 * time.Second, fresh: true, fails: true},
		{name: "stays away", err: away, lasts: time.Hour, fails: true, took: 35 * time.Second},
		{name: "refuses", err: fmt.Errorf("no: %w", sdk.ErrPermanent), lasts: time.Hour, fails: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				w.startRelease()
				b := &failingBackend{Memory: w.memory, err: c.err, outageEnd: time.Now().Add(c.lasts)}
				s := w.store
				if c.fresh {
					s = New(b)
				}
				s.backend = b
				began := time.Now()
				_, err := s.Share(w.ctx, "checkout", share(1, 3))
				if (err != nil) != c.fails || c.fails && !errors.Is(err, c.err) {
					t.Fatalf("%v, want an error: %t", err, c.fails)
				}
				if took := time.Since(began); took > c.took {
					t.Errorf("took %v, want at most %v", took, c.took)
				}
				if warnings := strings.Count(w.eventLog(), "trying again"); c.took > 0 && warnings != 1 {
					t.Errorf("said %d times that it tries again, want once:\n%s", warnings, w.eventLog())
				}
			})
		})
	}
}

// laggingBackend is a backend that returns the previous document of a channel for a while after a
// publish.
type laggingBackend struct {
	*Memory
	staleText string
	lagEnd    time.Time
}

func (b *laggingBackend) Load(ctx context.Context, dataID string) (string, error) {
	if strings.HasPrefix(dataID, catalog.Channel) && time.Now().Before(b.lagEnd) {
		return b.staleText, nil
	}
	return b.Memory.Load(ctx, dataID)
}

func (b *laggingBackend) Publish(ctx context.Context, dataID, content, old string) error {
	err := b.Memory.Publish(ctx, dataID, content, old)
	if err == nil && strings.HasPrefix(dataID, catalog.Channel) {
		b.staleText, b.lagEnd = old, time.Now().Add(20*time.Second)
	}
	return err
}

// An older document from a lagging read does not count as the publish of another author.
func TestStaleReadIsNotAConflict(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		lost := w.start("order", sdk.Blue, "v1")
		<-time.After(10 * time.Second)
		w.store.backend = &laggingBackend{Memory: w.memory}
		w.isDisconnected[lost].Store(true)
		go func() {
			<-time.After(15 * time.Second)
			w.isDisconnected[lost].Store(false)
		}()
		if _, err := w.store.Share(w.ctx, "checkout", share(1, 3)); err != nil {
			t.Fatalf("%v\n%s", err, w.eventLog())
		}
	})
}
