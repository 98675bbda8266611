package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/barrier"
)

// processCheckInterval is the time between two checks of the processes while no step is in progress.
const processCheckInterval = 5 * time.Second

// errFaultyProcesses stops a hold: the release must not continue without an operator.
var errFaultyProcesses = errors.New("the release cannot continue with these processes")

// maxListedFaults is the number of faults that the reason of a failure names.
const maxListedFaults = 3

// withProcessTracking returns a function that calls f, and keeps the roster up to date until f returns. In a
// hold, a fault of the processes cancels f and becomes the error. In the other states the release
// waits already, and its next step checks the processes.
func (r *Runner) withProcessTracking(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	return func(ctx context.Context, rec *Record) error {
		ctx, cancel := context.WithCancelCause(ctx)
		var tracker sync.WaitGroup
		tracker.Go(func() {
			for sleep(ctx, processCheckInterval) == nil {
				faults, _ := r.fencedStore(rec).TrackProcesses(ctx, rec.Channel) // the next step reports a channel that cannot be read
				faults = slices.DeleteFunc(faults, func(h store.Blocker) bool {  // the gate health aborts new code that crashes
					return h.Kind == store.Down && h.Color == rec.plan.First && len(rec.Step().During) > 0
				})
				if len(faults) > 0 && rec.State.Status == Holding {
					cancel(fmt.Errorf("%w: %s", errFaultyProcesses, strings.Join(barrier.Describe(faults, maxListedFaults), "; ")))
				}
			}
		})
		err := f(ctx, rec)
		cancel(nil)
		tracker.Wait()
		if fault := context.Cause(ctx); errors.Is(fault, errFaultyProcesses) {
			return fault
		}
		return err
	}
}
