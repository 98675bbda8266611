package store

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

// indexOutageBackend is a backend that cannot access the index for a while after the first publish of a
// channel's document.
type indexOutageBackend struct {
	*Memory
	outageEnd atomic.Pointer[time.Time]
}

func (b *indexOutageBackend) outageError(dataID string) error {
	if until := b.outageEnd.Load(); dataID == catalog.Index && until != nil && time.Now().Before(*until) {
		return errors.New("client not connected")
	}
	return nil
}

func (b *indexOutageBackend) Load(ctx context.Context, dataID string) (string, error) {
	if err := b.outageError(dataID); err != nil {
		return "", err
	}
	return b.Memory.Load(ctx, dataID)
}

func (b *indexOutageBackend) Publish(ctx context.Context, dataID, content, old string) error {
	if err := b.outageError(dataID); err != nil {
		return err
	}
	err := b.Memory.Publish(ctx, dataID, content, old)
	if strings.HasPrefix(dataID, catalog.Channel) && b.outageEnd.Load() == nil {
		until := time.Now().Add(10 * time.Second)
		b.outageEnd.Store(&until)
	}
	return err
}

func TestOperationSurvivesOutageBeforeIndexUpdate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.startRelease()
		backend := &indexOutageBackend{Memory: w.memory}
		w.store.backend = backend
		if _, err := w.store.Share(w.ctx, "checkout", share(1, 3)); err != nil {
			t.Fatalf("%v\n%s", err, w.eventLog())
		}
		ix, err := w.store.Index(w.ctx)
		if err != nil || ix.Channels["checkout"] != w.doc().Revision {
			t.Errorf("the index says %v (%v), want revision %d", ix, err, w.doc().Revision)
		}
	})
}
