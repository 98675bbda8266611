package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/grace"
)

// deploymentClaim is the claim of the process that deploys new code to a colour.
type deploymentClaim struct {
	Owner string `yaml:"owner"` // the ID of its heartbeat
	By    string `yaml:"by"`
	// Fence is the revision of the release at which the deployment began.
	Fence int64  `yaml:"fence"`
	Ended bool   `yaml:"ended,omitempty"`
	Error string `yaml:"error,omitempty"` // the reason if it has failed
}

// deployOnce calls deploy, unless another process deploys or has deployed for the same state of the
// release. In that case it waits for the other process and returns its result. A deployment for an
// earlier state must end first. If the owner of a deployment is dead, deployOnce starts the
// deployment again.
func (r *Runner) deployOnce(ctx context.Context, rec *Record, deploy func(context.Context) error) error {
	mine := deploymentClaim{Owner: r.id, By: r.author, Fence: rec.Revision}
	for dead := (&deadOwnerDetector{self: r.id}); ; {
		seen, err := r.loadDeployment(ctx, rec.Channel)
		if err != nil {
			return err
		}
		lost := dead.isOwnerDead(seen)
		var now deploymentClaim
		err = r.editRunners(ctx, rec.Channel, func(d *runnerList) {
			if d.findHeartbeat(r.id) == nil { // other processes treat an owner without a heartbeat as dead
				d.Runners = append(d.Runners, Heartbeat{ID: r.id, By: r.author, At: time.Now().UTC().Truncate(time.Millisecond), Revision: rec.Revision})
			}
			if c := d.Deployment; c == nil || c.Ended && c.Fence != mine.Fence || !c.Ended && (c.Owner == r.id || lost && *c == *seen.Deployment) {
				d.Deployment = &mine
			}
			now = *d.Deployment
		})
		if err != nil {
			return err
		}
		if now == mine {
			break
		}
		if now.Ended && now.Fence == mine.Fence {
			if now.Error != "" {
				return errors.New(now.Error)
			}
			return nil
		}
		if err := sleep(ctx, r.pollInterval); err != nil {
			return err
		}
	}
	r.claimCache.set(&mine)
	// An abort changes the release first and then waits for this claim to end. Therefore the
	// deployer must read the release after the claim is written.
	err := deploy(ctx)
	interrupted := ctx.Err() != nil || errors.Is(err, errReleaseChanged) // only then may another process start it again
	ending, cancel := grace.Extend(ctx, backendOutageTimeout)            // only an interrupted runner gives up
	defer cancel()
	return errors.Join(err, r.editRunners(ending, rec.Channel, func(d *runnerList) {
		r.claimCache.set(nil)
		if c := d.Deployment; c == nil || c.Owner != r.id || c.Fence != mine.Fence {
			return
		}
		if d.Deployment = nil; interrupted {
			return
		}
		mine.Ended = true
		if err != nil {
			mine.Error = truncateReason(err.Error())
		}
		d.Deployment = &mine
	}))
}

// unknownOwnerID is the ID of the owner of a deployment that may be running: the document that named the
// owner was lost.
const unknownOwnerID = "unknown"

// newRunnerListAfterLoss returns the document that replaces a lost one. It claims the deployment for an
// unknown process. The real owner replaces this claim with its next heartbeat. If there is no
// owner, the other processes treat the unknown one as dead after [heartbeatTimeout].
func newRunnerListAfterLoss(now time.Time) *runnerList {
	return &runnerList{
		Runners:    []Heartbeat{{ID: unknownOwnerID, By: unknownOwnerID, At: now.UTC().Truncate(time.Millisecond)}},
		Deployment: &deploymentClaim{Owner: unknownOwnerID, By: unknownOwnerID},
	}
}

// removeUnknownOwner removes the heartbeat of the unknown process when the deployment is not its own.
func (d *runnerList) removeUnknownOwner() {
	if d.Deployment == nil || d.Deployment.Owner != unknownOwnerID {
		d.Runners = slices.DeleteFunc(d.Runners, func(h Heartbeat) bool { return h.ID == unknownOwnerID })
	}
}

// loadDeployment reads the document with the claim of a deployment. It replaces a lost document.
func (r *Runner) loadDeployment(ctx context.Context, channel string) (*runnerList, error) {
	d, err := r.loadRunners(ctx, channel)
	if errors.Is(err, errRunnerListLost) {
		err = r.editRunners(ctx, channel, func(now *runnerList) { d = now })
	}
	return d, err
}

// localClaimCache keeps the claim of this process's deployment in memory, in case the document is lost.
// Its methods are safe for concurrent use. They do nothing if it is nil.
type localClaimCache struct {
	mu                sync.Mutex
	claim             *deploymentClaim // nil: this process does not deploy
	runnerListExisted bool             // the document has existed since the process runs the release
}

func (c *localClaimCache) set(d *deploymentClaim) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.claim = nil; d != nil {
		held := *d
		c.claim = &held
	}
}

// restoreLostClaim adds the claim to a document that has lost it.
func (c *localClaimCache) restoreLostClaim(d *runnerList) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.claim != nil && (d.Deployment == nil || d.Deployment.Owner == unknownOwnerID) {
		held := *c.claim
		d.Deployment = &held
	}
}

func (c *localClaimCache) markRunnerListSeen() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.runnerListExisted = true
}

func (c *localClaimCache) hasSeenRunnerList() bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.runnerListExisted
}

// checkUpToDate returns an error if the release has changed since the record was read.
func (r *Runner) checkUpToDate(ctx context.Context, rec *Record) error {
	now, err := loadRecord(ctx, r.store, rec.Channel, rec)
	if err == nil && now.Revision != rec.Revision {
		err = fmt.Errorf("release of %s: revision %d: %w", rec.Channel, now.Revision, errReleaseChanged)
	}
	return err
}

// awaitDeploymentEnded blocks while another process still ends the deployment that an abort has
// interrupted.
func (r *Runner) awaitDeploymentEnded(ctx context.Context, channel string) error {
	dead, reported := &deadOwnerDetector{self: r.id}, false
	for {
		d, err := r.loadDeployment(ctx, channel)
		if err != nil {
			return err
		}
		if c := d.Deployment; c == nil || c.Ended || c.Owner == r.id || dead.isOwnerDead(d) {
			return nil
		} else if !reported {
			reported = true
			r.log.Info("release: waiting for the end of the deployment", "channel", channel, "by", c.By)
		}
		if err := sleep(ctx, r.pollInterval); err != nil {
			return err
		}
	}
}

// deadOwnerDetector detects that the owner of a deployment is dead. Clocks of processes may differ, so it
// measures with the clock of this process how long the heartbeat has not changed.
type deadOwnerDetector struct {
	self           string // ID of this runner
	hasSeenOutage  bool
	lastHeartbeat  Heartbeat
	lastChangeTime time.Time
	lastCheckTime  time.Time
}

// maxHeartbeatAge is the age at which a heartbeat alone proves that its process is dead. It does not apply
// after an outage of the backend.
const maxHeartbeatAge = backendOutageTimeout + 5*time.Minute

func (o *deadOwnerDetector) isOwnerDead(d *runnerList) bool {
	if d.Deployment == nil {
		return false
	}
	h := d.findHeartbeat(d.Deployment.Owner)
	if h == nil {
		return true // the process has exited cleanly
	}
	if own := d.findHeartbeat(o.self); own != nil && time.Since(own.At) > 2*heartbeatInterval { // the backend stores no heartbeats
		o.lastChangeTime, o.hasSeenOutage = time.Now(), true
	}
	if *h != o.lastHeartbeat || time.Since(o.lastCheckTime) > heartbeatInterval { // after a gap: the backend was unavailable, for the owner too
		o.lastHeartbeat, o.lastChangeTime = *h, time.Now()
	}
	o.lastCheckTime = time.Now()
	return time.Since(o.lastChangeTime) > heartbeatTimeout || !o.hasSeenOutage && time.Since(h.At) > maxHeartbeatAge
}
