package documents

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// revisionQueue lets concurrent operations record their revisions with one update of the index.
// Separate updates would conflict with each other, and a connection to Nacos limits its reads of the index.
type revisionQueue struct {
	mu         sync.Mutex
	updateSlot chan struct{}             // full during an update
	pending    map[*pendingRevision]bool // the callers that wait for the turn
}

type pendingRevision struct {
	channel  string
	revision int64
	// guarded by revisionQueue.mu
	isRecorded    bool
	indexRevision int64 // revision of the index that has it
}

// maxQueueWait is how long a caller waits for the updates of others. One of them may retry for much
// longer than an abort can wait.
const maxQueueWait = 2 * time.Second

// RecordRevision records a channel's revision in the index, and returns the revision of the index.
func (c Client) RecordRevision(ctx context.Context, channel string, revision int64) (int64, error) {
	q, own := &c.State.revisionQueue, &pendingRevision{channel: channel, revision: revision}
	release := q.acquireSlot(ctx, own)
	defer release()
	q.mu.Lock()
	batch, isRecorded, index := slices.Collect(maps.Keys(q.pending)), own.isRecorded, own.indexRevision
	delete(q.pending, own)
	q.mu.Unlock()
	if isRecorded {
		return index, nil
	}
	ix, err := c.UpdateIndex(ctx, 0, func(ix *sdk.Index) (isChanged bool, _ error) {
		for _, p := range batch {
			if ix.Channels[p.channel] < p.revision {
				ix.Channels[p.channel], isChanged = p.revision, true
			}
		}
		return isChanged, nil
	})
	if err != nil {
		return 0, err // the other callers try by themselves
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, p := range batch {
		p.isRecorded, p.indexRevision = true, ix.Revision
		delete(q.pending, p)
	}
	return ix.Revision, nil
}

// acquireSlot adds a revision to the queue and waits for the turn, for at most maxQueueWait.
func (q *revisionQueue) acquireSlot(ctx context.Context, p *pendingRevision) (release func()) {
	q.mu.Lock()
	if q.updateSlot == nil {
		q.updateSlot, q.pending = make(chan struct{}, 1), map[*pendingRevision]bool{}
	}
	q.pending[p] = true
	q.mu.Unlock()
	late := time.NewTimer(maxQueueWait)
	defer late.Stop()
	select {
	case q.updateSlot <- struct{}{}:
		return func() { <-q.updateSlot }
	case <-late.C:
	case <-ctx.Done():
	}
	return func() {}
}
