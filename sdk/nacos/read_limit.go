package nacos

import (
	"context"
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	maxReadsPerSecond = 5
	// maxReadBurst is the number of reads that need no wait after a quiet time. A step of a release reads the rules
	// about ten times, and several steps can follow each other without a hold.
	maxReadBurst = 100
)

// readLimits protects the server from a caller that polls a document too fast.
type readLimits struct {
	mu       sync.Mutex
	byDataID map[string]*rate.Limiter
	prunedAt time.Time
}

// wait blocks until the document may be read, or ctx ends.
func (l *readLimits) wait(ctx context.Context, dataID string) {
	turn := l.reserve(dataID)
	if delay := turn.Delay(); delay > 0 && !pause.For(ctx, delay) {
		turn.Cancel()
	}
}

func (l *readLimits) reserve(dataID string) *rate.Reservation {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byDataID == nil {
		l.byDataID = map[string]*rate.Limiter{}
	}
	if time.Since(l.prunedAt) > time.Minute { // each release has documents with new names, and a full limiter equals a new one
		maps.DeleteFunc(l.byDataID, func(_ string, limiter *rate.Limiter) bool { return limiter.Tokens() >= maxReadBurst })
		l.prunedAt = time.Now()
	}
	if l.byDataID[dataID] == nil {
		l.byDataID[dataID] = rate.NewLimiter(maxReadsPerSecond, maxReadBurst)
	}
	return l.byDataID[dataID].Reserve()
}
