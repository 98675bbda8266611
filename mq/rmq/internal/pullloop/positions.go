package pullloop

import (
	"time"

	meter "github.com/bluegreen-go/bluegreen/internal/report/progress"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Positions returns the positions in the queues that the member holds.
func (l *Loop) Positions() map[remoting.Queue]meter.Position {
	all := map[remoting.Queue]meter.Position{}
	for _, x := range l.copyReaders() {
		x.mu.Lock()
		if x.role != backupReader && !x.lease.isLost(time.Now()) {
			all[x.queue] = meter.Position{Queue: meter.QueueID(x.queue), State: x.readState(), Next: max(0, x.progress.nextOffset)}
		}
		x.mu.Unlock()
	}
	return all
}

// readState returns what the reader does now. The caller holds x.mu.
func (x *queueReader) readState() meter.State {
	switch {
	case x.isBusy.Load(), x.ctx.Err() != nil:
		return meter.Busy
	case x.isPulling.Load() && x.progress.nextOffset >= x.queueEnd:
		return meter.CaughtUp
	}
	return meter.Reading
}

// pull sends a pull request. After a failure, a request that takes long is no sign of an empty queue.
func (x *queueReader) pull(r remoting.PullRequest) (remoting.PullResult, error) {
	x.isPulling.Store(!x.hasPullFailed)
	defer x.isPulling.Store(false)
	p, err := x.cluster.Pull(x.ctx, r)
	x.hasPullFailed = err != nil
	return p, err
}
