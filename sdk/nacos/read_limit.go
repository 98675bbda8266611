package nacos

import (
	"context"
	"sync"

	"golang.org/x/time/rate"

	"github.com/bluegreen-go/bluegreen/internal/pause"
)

const maxReadsPerSecond = 5

// readLimits protects the server from a caller that polls a document too fast.
type readLimits struct{ byDataID sync.Map }

// wait blocks until the document may be read, or ctx ends.
func (l *readLimits) wait(ctx context.Context, dataID string) {
	limiter, _ := l.byDataID.LoadOrStore(dataID, rate.NewLimiter(maxReadsPerSecond, maxReadsPerSecond))
	turn := limiter.(*rate.Limiter).Reserve()
	if delay := turn.Delay(); delay > 0 && !pause.For(ctx, delay) {
		turn.Cancel()
	}
}
