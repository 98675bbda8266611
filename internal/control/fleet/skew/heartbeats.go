package skew

import (
	"sync"
	"time"
)

// Heartbeats finds when the heartbeats in documents were written, by the local clock. The zero value has read
// nothing. It is safe for concurrent use.
type Heartbeats struct {
	mu        sync.Mutex
	documents map[string]documentRead
}

// documentRead is the last read of one document.
type documentRead struct {
	beganAt    time.Time
	changedAt  time.Time            // of the first read, or of the last one with a new heartbeat
	heartbeats map[string]heartbeat // by the ID of the writer
}

type heartbeat struct {
	writtenAt time.Time // by the clock of the writer
	offset    time.Duration
}

// Observe learns from a read of a document that began at a time and has just ended. writtenAt has the time in the
// heartbeat of each writer. Observe returns what to add to each of these times, and for how long this reader has seen
// no new heartbeat.
//
// A heartbeat keeps its time if it can have been written then. Otherwise it is as old as the first read that had it.
func (h *Heartbeats) Observe(document string, readBegan time.Time, writtenAt map[string]time.Time) (offsets map[string]time.Duration, unchangedFor time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	last, wasRead := h.documents[document]
	next := documentRead{readBegan, last.changedAt, map[string]heartbeat{}}
	if !wasRead {
		next.changedAt = now
	}
	offsets = map[string]time.Duration{}
	for id, at := range writtenAt {
		beat, isKnown := last.heartbeats[id]
		if !isKnown || !beat.writtenAt.Equal(at) {
			beat, next.changedAt = heartbeat{writtenAt: at}, now
			if at.After(now.Add(tolerance)) || wasRead && at.Before(last.beganAt.Add(-tolerance)) {
				beat.offset = now.Sub(at)
			}
		}
		next.heartbeats[id], offsets[id] = beat, beat.offset
	}
	if h.documents == nil {
		h.documents = map[string]documentRead{}
	}
	h.documents[document] = next
	return offsets, now.Sub(next.changedAt)
}
