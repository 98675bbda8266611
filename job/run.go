package job

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	claimRequestTimeout = 10 * time.Second // timeout for claiming a shard
	busyPollInterval    = 5 * time.Second  // between two checks of a shard that another process runs
	claimRetryDelay     = time.Second      // after a claim that failed
	renewRetryDelay     = time.Second      // after a renewal that failed
)

// startAttempt starts an attempt to run a shard for a trigger time. If no attempt can be made now, it
// returns the delay until the next one.
func (j *Job) startAttempt(number int, due triggerTime) (wait time.Duration) {
	it := j.shard(number)
	ok, wait := it.tryAcquire(due, j.lastAgreement().Since, j.cfg.now())
	if !ok {
		return wait
	}
	j.activeAttempts.Go(func() {
		pause := j.claimAndRunShard(it, due)
		it.release(pause)
		j.wake.Notify()
	})
	return 0
}

// claimAndRunShard claims the shard, runs it and ends the claim. It returns how long to wait before the next
// attempt.
func (j *Job) claimAndRunShard(it *shardState, due triggerTime) (pause time.Duration) {
	if err := j.gate.enter(); err != nil {
		return 0
	}
	r, pause, err := j.claimShard(it, due)
	j.recordCoordinatorResult(err)
	if r == nil {
		j.gate.leave()
		return pause
	}
	j.addPendingClaims(1)
	defer j.addPendingClaims(-1)
	mine := err == nil || j.confirmClaim(it, r)
	// Do not run the shard if another process has it, if the claim took too long, or if the gate
	// has closed since.
	if !mine || time.Since(r.claimedAt) >= renewInterval || j.gate.confirmStart() != nil {
		j.gate.leave()
		if mine {
			r.lastHandledTrigger = r.previousTrigger
			j.releaseClaim(it, r)
		}
		return 0
	}
	if r.claim.Lane == "" {
		j.recordMissedRuns(it, r.previousTrigger, r.lastHandledTrigger)
	}
	j.executeShard(it, r)
	j.gate.leave()
	if !j.cfg.shouldRunMisfires && r.claim.Lane == "" { // drop the runs that became due during this one
		last := laterTime(r.lastHandledTrigger, j.schedule.Last(j.cfg.now()))
		j.recordMissedRuns(it, r.lastHandledTrigger, last.Add(1))
		r.lastHandledTrigger = last
	}
	j.releaseClaim(it, r)
	return 0
}

// confirmClaim determines whether a claim was written after its publish request failed with an unclear
// result. It publishes the same document again. Without this, the claim could exist while no
// process runs the shard, because the shard may belong to another process by now, or this process
// may be drained.
func (j *Job) confirmClaim(it *shardState, r *shardRun) (mine bool) {
	for delays := retryBackoff.Start(); j.shutdownCtx.Err() == nil; pause.For(j.shutdownCtx, delays.Next()) {
		ctx, cancel := context.WithTimeout(j.shutdownCtx, claimRequestTimeout)
		err := j.replaceClaim(ctx, it, r.claim, r.nonce)
		cancel()
		if err == nil || errors.Is(err, sdk.ErrConflict) || errors.Is(err, sdk.ErrPermanent) {
			return err == nil
		}
		j.recordCoordinatorResult(err)
	}
	return false
}

// shardRun is one start of a shard.
type shardRun struct {
	claim              Claim
	nonce              string    // nonce of the claim's document
	previousTrigger    time.Time // newest trigger time in the previous claim
	claimedAt          time.Time // earliest time at which the claim was published
	cause              Cause
	wasCut             bool      // an abort or a stop has ended its context
	lastHandledTrigger time.Time // newest trigger time that is handled when the run ends
}

// claimShard claims the shard for a trigger time. It returns nil if the shard must not run, or not now.
// If it returns both a start and an error, the claim may or may not have been written.
func (j *Job) claimShard(it *shardState, due triggerTime) (*shardRun, time.Duration, error) {
	select {
	case j.claimSlots <- struct{}{}:
		defer func() { <-j.claimSlots }()
	case <-j.ctx.Done():
		return nil, 0, nil
	}
	ctx, cancel := context.WithTimeout(j.ctx, claimRequestTimeout)
	defer cancel()
	for {
		r, pause, err := j.tryClaimShard(ctx, it, due)
		if !errors.Is(err, sdk.ErrConflict) {
			return r, pause, err
		}
	}
}

func (j *Job) tryClaimShard(ctx context.Context, it *shardState, due triggerTime) (*shardRun, time.Duration, error) {
	was, still, err := j.currentClaim(ctx, it)
	if err != nil {
		return nil, claimRetryDelay, err
	}
	now := j.cfg.now()
	was = was.effectiveClaim(j.lastAgreement().Since, now)
	j.logFutureClaim(it, was, now)
	again := j.cfg.hasFailover
	if due.lane == "" && was.Running && was.By == unknownOwner { // these runs may already have finished, so do not repeat them
		was.Fire, again = laterTime(was.Fire, due.at), false
		was.InLane = laterTime(was.InLane, j.laneTrigger().at)
	}
	if due.lane == "" {
		due.at = j.nextTriggerToRun(was.Fire, due.at)
	}
	at := time.Now()
	switch was.nextAction(due, j.localMember.ID, still, again) {
	case waitForOwner:
		it.markStale()
		return nil, busyPollInterval, nil
	case releaseDeadClaim:
		return nil, claimRetryDelay, j.replaceClaim(ctx, it, was.withRunEnded(was.By != j.localMember.ID && was.By != unknownOwner), rand.Text())
	case startRun:
		before := was.lastTrigger(due.lane)
		due.at = laterTime(due.at, before)
		c := j.recordSkippedTimes(was.withStart(due, j.localMember, now), before)
		r := &shardRun{claim: c, nonce: rand.Text(), previousTrigger: before, claimedAt: at, cause: j.runCause(was, due), lastHandledTrigger: due.at}
		if err = j.replaceClaim(ctx, it, c, r.nonce); errors.Is(err, sdk.ErrConflict) || errors.Is(err, sdk.ErrPermanent) {
			return nil, claimRetryDelay, err
		}
		return r, 0, err
	}
	if due.lane == "" && was.IsAhead(now) { // an operator may correct the claim
		it.markStale()
		return nil, futureClaimPollInterval, nil
	}
	return nil, claimRetryDelay, nil
}

// runCause returns the reason for a start. was is the previous claim.
func (j *Job) runCause(was Claim, f triggerTime) Cause {
	switch {
	case was.Running && was.By != j.localMember.ID && was.Lane == f.lane && was.lastTrigger(f.lane).Equal(f.at):
		return Failover
	case f.lane != "", j.manualTrigger().Equal(f.at):
		return Manual
	case j.cfg.now().Sub(f.at) >= lateThreshold:
		return Misfire
	}
	return Scheduled
}

// currentClaim returns the claim of a shard and how long it has been unchanged. It reads the document
// again if it may have changed.
func (j *Job) currentClaim(ctx context.Context, it *shardState) (Claim, time.Duration, error) {
	if !it.isFresh() {
		if err := j.loadClaim(ctx, it); err != nil {
			return Claim{}, 0, err
		}
	}
	c, still := it.lastClaim()
	return c, still, nil
}

func laterTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// unknownOwner replaces the process ID in a claim that cannot be read.
const unknownOwner = "?"

// loadClaim loads the claim of a shard. A claim that cannot be read counts as a run of an unknown
// process, and is replaced if it does not change.
func (j *Job) loadClaim(ctx context.Context, it *shardState) error {
	id := ItemDataID(j.gate.identity.Service, j.name, it.number)
	text, err := j.claimStore.Load(ctx, id)
	if err != nil {
		return err
	}
	c, err := parseClaim(text)
	if err != nil {
		was, _ := it.lastClaim()
		c = Claim{Token: was.Token, Fire: was.Fire, InLane: was.InLane, Skipped: was.Skipped, Ahead: was.Ahead, Running: true, By: unknownOwner, Host: "an unknown host"}
		if text != it.document() {
			j.log.Error("bluegreen: cannot parse the claim of a shard; it will be replaced unless it changes", "document", id, "error", err)
		}
	}
	it.storeClaim(text, c)
	return nil
}

// replaceClaim replaces the known claim of a shard by c. After an error the claim is read again before its
// next use.
func (j *Job) replaceClaim(ctx context.Context, it *shardState, c Claim, nonce string) error {
	text, err := c.document(nonce)
	if err != nil {
		return err
	}
	err = j.claimStore.Publish(ctx, ItemDataID(j.gate.identity.Service, j.name, it.number), text, it.document())
	if err != nil {
		it.markStale()
		return fmt.Errorf("failed to write the claim of shard %d: %w", it.number, err)
	}
	it.storeClaim(text, c)
	return nil
}

// executeShard runs the job's function for a shard and renews the claim until the function returns.
func (j *Job) executeShard(it *shardState, r *shardRun) {
	ctx, cancel := context.WithCancelCause(j.runsCtx)
	defer cancel(nil)
	defer context.AfterFunc(j.gate.deadline.context(), func() { cancel(sdk.ErrWithdrawn) })()
	j.setCancelFunc(it, cancel)
	defer j.setCancelFunc(it, nil)
	defer j.trackRun(it)()
	if j.cfg.timeout > 0 {
		var end context.CancelFunc
		ctx, end = context.WithTimeout(ctx, j.cfg.timeout)
		defer end()
	}
	lease := make(chan struct{})
	leased, release := context.WithCancel(context.Background())
	go func() {
		defer close(lease)
		j.renewClaim(leased, it, r, cancel)
	}()
	one := Shard{
		Job: j.name, Number: it.number, Total: j.definition.Items, Fire: r.claim.lastTrigger(r.claim.Lane).Local(), Token: r.claim.Token,
		Color: j.localMember.Color, Cause: r.cause,
	}
	if it.number < len(j.cfg.parameters) {
		one.Parameter = j.cfg.parameters[it.number]
	}
	var attributes sdk.Attributes
	if j.cfg.attributes != nil {
		attributes = j.cfg.attributes(one)
	}
	err := j.gate.runAsRequest(ctx, r.claim.Lane, attributes, func(ctx context.Context) error { return j.runFunc(ctx, one) })
	ended := context.Cause(ctx)
	r.wasCut = errors.Is(ended, sdk.ErrWithdrawn) || errors.Is(ended, errStopping)
	release()
	<-lease
	j.countRun(r, err, context.Cause(ctx))
	if err != nil {
		j.log.Error("bluegreen: a shard failed", "item", it.number, "fire", one.Fire, "token", one.Token, "error", err)
	}
}

// renewClaim renews the claim until ctx ends. If the renewals fail, it ends the run before another
// process can take the shard over.
func (j *Job) renewClaim(ctx context.Context, it *shardState, r *shardRun, stop context.CancelCauseFunc) {
	for good, next := r.claimedAt, renewInterval; ; {
		pause.For(ctx, next-time.Since(good))
		if ctx.Err() != nil {
			return
		}
		at := time.Now()
		trying, cancel := context.WithDeadline(ctx, good.Add(j.cfg.leaseTimeout))
		err := j.updateClaim(trying, it, r, Claim.withRenewal)
		cancel()
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			good, next = at, renewInterval
		case errors.Is(err, errTaken):
			stop(errTaken)
			return
		case time.Since(good) >= j.cfg.leaseTimeout:
			j.log.Error("bluegreen: cannot renew the claim of a shard; cancelling its run", "item", it.number, "error", err)
			j.recordCoordinatorResult(err)
			stop(errFenced)
			return
		default:
			next = time.Since(good) + renewRetryDelay
		}
	}
}

var errStaleClaim = errors.New("the coordinator returned an outdated claim")

// updateClaim updates the claim of a start. It returns ErrTaken if the claim belongs to another start.
func (j *Job) updateClaim(ctx context.Context, it *shardState, r *shardRun, f func(Claim) Claim) error {
	for {
		c, still, err := j.currentClaim(ctx, it)
		if err != nil {
			return err
		}
		if c.Token < r.claim.Token && still < minAgreementAge {
			it.markStale()
			return errStaleClaim
		}
		if c.Token != r.claim.Token || c.By != j.localMember.ID || !c.Running {
			return errTaken
		}
		if err := j.replaceClaim(ctx, it, f(c), rand.Text()); !errors.Is(err, sdk.ErrConflict) {
			return err
		}
	}
}

// releaseClaim ends the claim of a start. It retries until this succeeds, another process has the shard, or
// the time for the shutdown is over.
func (j *Job) releaseClaim(it *shardState, r *shardRun) {
	for delays := retryBackoff.Start(); j.shutdownCtx.Err() == nil; {
		ctx, cancel := context.WithTimeout(j.shutdownCtx, claimRequestTimeout)
		err := j.updateClaim(ctx, it, r, func(c Claim) Claim {
			return c.withHandledTrigger(triggerTime{r.lastHandledTrigger, c.Lane}).withRunEnded(r.wasCut)
		})
		cancel()
		if err == nil || errors.Is(err, errTaken) || errors.Is(err, sdk.ErrPermanent) {
			return
		}
		j.recordCoordinatorResult(err)
		pause.For(j.shutdownCtx, delays.Next())
	}
}
