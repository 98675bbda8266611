package roster

import (
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// goodbyeReadInterval is the shortest interval between two reads of the goodbye of one process.
const goodbyeReadInterval = 5 * time.Second

// maxGoodbyes limits the number of processes in the cache.
const maxGoodbyes = 10_000

// goodbye records whether a process that does not report any more has ended in good order.
type goodbye struct {
	isRecorded bool
	readAt     time.Time
}

// GoodbyeCache caches the goodbyes of processes. The zero value is ready for concurrent use.
type GoodbyeCache struct {
	mu       sync.Mutex
	byBootID map[string]goodbye
}

// Read returns the given processes that have recorded a goodbye, which means that they
// ended in good order. If a process has none, Read reads it again after
// goodbyeReadInterval.
func (c *GoodbyeCache) Read(ctx context.Context, backend documents.Backend, boots []string) []string {
	var ask, left []string
	c.mu.Lock()
	if c.byBootID == nil || len(c.byBootID) > maxGoodbyes {
		c.byBootID = map[string]goodbye{}
	}
	for _, boot := range boots {
		switch g, known := c.byBootID[boot]; {
		case g.isRecorded:
			left = append(left, boot)
		case !known || time.Since(g.readAt) >= goodbyeReadInterval:
			ask = append(ask, boot)
		}
	}
	c.mu.Unlock()
	if len(ask) == 0 {
		return left
	}
	found, err := sdk.SaidGoodbye(ctx, backend.Load, ask)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		for _, boot := range ask {
			c.byBootID[boot] = goodbye{readAt: time.Now()}
		}
	}
	for _, boot := range found {
		c.byBootID[boot] = goodbye{isRecorded: true}
	}
	return append(left, found...)
}
