package run

import (
	"context"
	"sync"
	"time"
)

// trackInterval is the time between two checks of the processes while no step is in progress.
const trackInterval = 5 * time.Second

// tracking returns a function that calls f, and keeps the roster up to date until f returns.
func (r *Runner) tracking(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	return func(ctx context.Context, rec *Record) error {
		ctx, cancel := context.WithCancel(ctx)
		var tracker sync.WaitGroup
		defer tracker.Wait()
		defer cancel()
		tracker.Go(func() {
			for r.pause(ctx, trackInterval) == nil {
				_ = r.at(rec).TrackProcesses(ctx, rec.Channel) // the next step reports a channel that cannot be read
			}
		})
		return f(ctx, rec)
	}
}
