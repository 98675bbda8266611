package rpc

import (
	"fmt"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
)

// registrationQueue keeps the registrations of dubbo-go back until the process knows the location of its rules, and
// its servers listen. Its methods may be called concurrently.
type registrationQueue struct {
	listeners       *workaround.Listeners
	isAwaitingRules atomic.Bool

	mu      iolock.Lock // held during a registration, so that they keep their order
	delayed []func() (bool, error)
}

// register calls write now, or returns success and leaves it to [registrationQueue.flush]. An error would end the
// process, and no report could name the cause.
func (q *registrationQueue) register(write func() (bool, error)) (bool, error) {
	q.listeners.Await()
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.delayed) == 0 && q.mayRegister() {
		return write()
	}
	q.delayed = append(q.delayed, write)
	return true, nil
}

func (q *registrationQueue) mayRegister() bool {
	return !q.isAwaitingRules.Load() && q.listeners.Err() == nil
}

// flush sends the delayed registrations if nothing keeps them back. It returns the first error.
func (q *registrationQueue) flush() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.delayed) > 0 && q.mayRegister() {
		write := q.delayed[0]
		q.delayed = q.delayed[1:]
		if _, err := write(); err != nil {
			return err
		}
	}
	return nil
}

// sendDelayedRegistrations flushes the queue. An error ends a starting process, as it would have ended the export of
// dubbo-go. A process that Nacos has accepted before only logs it.
func (in *Installed) sendDelayedRegistrations() {
	wasAccepted := in.tracer.Client().Process().Readiness.IsRegistered()
	switch err := in.registrations.flush(); {
	case err == nil || in.isStopping.Load():
	case wasAccepted:
		in.tracer.Client().Logger().Error("bluegreen: a delayed registration in Nacos has failed, so callers cannot find its service; remove the cause, and restart this process", "error", err)
	default:
		in.tracer.Client().Process().Fail(fmt.Errorf("rpc: failed to register in Nacos: %w", err))
	}
}
