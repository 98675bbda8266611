package mq

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// Stop leaves all groups before the client shuts down, even if no other process runs them. It waits
// for running handlers up to the limit of [WithLeaveLimit]. The process then reports no such
// consumer. Later calls return the result of the first one.
func (r *Runner) Stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), r.cfg.leaveLimit)
	defer cancel()
	return r.stop(ctx)
}

// stop leaves all groups once. A leave that is already in progress gets the deadline of ctx too.
func (r *Runner) stop(ctx context.Context) error {
	defer context.AfterFunc(ctx, r.cancelLeave)()
	r.stopOnce.Do(func() {
		r.stopErr = r.leaveAllGroups()
		r.updateAndNotify(func() { r.hasStopped.Store(true) })
	})
	return r.stopErr
}

func (r *Runner) leaveAllGroups() error {
	for _, unsub := range r.unsubscribeFuncs {
		unsub()
	}
	r.cancel()
	defer r.cancelLeave()
	var wg sync.WaitGroup
	places := r.copyGroups() // r.ctx has ended, so no group is added any more
	errs := make([]error, len(places))
	for i, p := range places {
		wg.Go(func() { errs[i] = r.leaveOnShutdown(r.leaveCtx, p) })
	}
	wg.Wait()
	r.watchers.Wait()
	return errors.Join(errs...)
}

// leaveOnShutdown leaves a group for the last time, after a join or a leave that is in progress. If that one
// outlasts ctx, leaveOnShutdown returns and the group is left in the background.
func (r *Runner) leaveOnShutdown(ctx context.Context, p *groupState) error {
	leave := func() error {
		<-p.loopDone
		if m := r.member(p); m != nil {
			return r.leaveGroup(ctx, p, m)
		}
		return nil
	}
	select {
	case <-p.loopDone:
		return leave()
	case <-ctx.Done():
		go func() { _ = leave() }() // leaveGroup logs the error
		return fmt.Errorf("consumer group %s: %w", p.name, context.Cause(ctx))
	}
}
