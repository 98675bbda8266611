package lease

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/grace"
)

// Claim is the claim of the process that deploys new code to a colour.
type Claim struct {
	Owner string `yaml:"owner"` // the ID of its heartbeat
	By    string `yaml:"by"`
	// Fence is the revision of the release at which the deployment began.
	Fence int64  `yaml:"fence"`
	Ended bool   `yaml:"ended,omitempty"`
	Error string `yaml:"error,omitempty"` // the reason if it has failed
}

// DeployOnce calls deploy, unless another process deploys or has deployed for the same revision of the
// release. In that case it waits for the other process and returns its result. A deployment for an
// earlier revision must end first. If the owner of a deployment is dead, DeployOnce starts the
// deployment again.
func (l *Lease) DeployOnce(ctx context.Context, revision int64, deploy func(context.Context) error) error {
	mine := Claim{Owner: l.id, By: l.author, Fence: revision}
	switch found, err := l.awaitClaim(ctx, mine); {
	case err != nil:
		return err
	case found.Error != "":
		return errors.New(found.Error)
	case found.Ended:
		return nil
	}
	l.claim.Store(new(mine))
	// An abort changes the release first and then waits for this claim to end. Therefore the
	// deployer must read the release after the claim is written.
	err := deploy(ctx)
	isInterrupted := ctx.Err() != nil || errors.Is(err, record.ErrChanged) // only then may another process start it again
	mine.Ended = true
	if err != nil {
		mine.Error = record.TruncateReason(err.Error())
	}
	ending, cancel := grace.Extend(ctx, clock.OutageTimeout) // only an interrupted runner gives up
	defer cancel()
	return errors.Join(err, l.Edit(ending, func(d *List) {
		l.claim.Store(nil)
		if c := d.Deployment; c == nil || c.Owner != l.id || c.Fence != revision {
			return
		}
		d.Deployment = &mine
		if isInterrupted {
			d.Deployment = nil
		}
	}))
}

// awaitClaim blocks until the claim is stored, or until another deployment with its fence has ended. It returns
// the stored claim.
func (l *Lease) awaitClaim(ctx context.Context, mine Claim) (found Claim, err error) {
	for dead := (&deadOwnerDetector{self: l.id}); ; {
		seen, err := l.loadDeployment(ctx)
		if err != nil {
			return found, err
		}
		isOwnerDead := dead.isOwnerDead(seen)
		isFree := func(c Claim) bool {
			if c.Ended {
				return c.Fence != mine.Fence
			}
			return c.Owner == l.id || isOwnerDead && c == *seen.Deployment
		}
		err = l.Edit(ctx, func(d *List) {
			if d.FindHeartbeat(l.id) == nil { // other processes treat an owner without a heartbeat as dead
				d.Runners = append(d.Runners, Heartbeat{ID: l.id, By: l.author, At: clock.Now(), Revision: mine.Fence})
			}
			if d.Deployment == nil || isFree(*d.Deployment) {
				d.Deployment = &mine
			}
			found = *d.Deployment
		})
		hasEnded := found.Ended && found.Fence == mine.Fence
		if err != nil || found == mine || hasEnded {
			return found, err
		}
		if err := clock.Sleep(ctx, l.pollInterval); err != nil {
			return found, err
		}
	}
}

// UnknownOwnerID is the ID of the owner of a deployment that may be running: the document that named the
// owner was lost.
const UnknownOwnerID = "unknown"

// newRunnerListAfterLoss returns the document that replaces a lost one. It claims the deployment for an
// unknown process. The real owner replaces this claim with its next heartbeat. If there is no
// owner, the other processes treat the unknown one as dead after [HeartbeatTimeout].
func newRunnerListAfterLoss() *List {
	return &List{
		Runners:    []Heartbeat{{ID: UnknownOwnerID, By: UnknownOwnerID, At: clock.Now()}},
		Deployment: &Claim{Owner: UnknownOwnerID, By: UnknownOwnerID},
	}
}

// removeUnknownOwner removes the heartbeat of the unknown process when the deployment is not its own.
func (d *List) removeUnknownOwner() {
	if d.Deployment == nil || d.Deployment.Owner != UnknownOwnerID {
		d.Runners = slices.DeleteFunc(d.Runners, func(h Heartbeat) bool { return h.ID == UnknownOwnerID })
	}
}

// loadDeployment reads the document with the claim of a deployment. It replaces a lost document.
func (l *Lease) loadDeployment(ctx context.Context) (*List, error) {
	d, err := l.Load(ctx)
	if errors.Is(err, ErrLost) {
		err = l.Edit(ctx, func(now *List) { d = now })
	}
	return d, err
}

// AwaitDeploymentEnded blocks while another process still ends the deployment that an abort has
// interrupted.
func (l *Lease) AwaitDeploymentEnded(ctx context.Context) error {
	dead := &deadOwnerDetector{self: l.id}
	isReported := false
	for {
		d, err := l.loadDeployment(ctx)
		if err != nil {
			return err
		}
		c := d.Deployment
		isOthers := c != nil && !c.Ended && c.Owner != l.id
		if !isOthers || dead.isOwnerDead(d) {
			return nil
		}
		if !isReported {
			isReported = true
			l.log.Info("release: waiting for the end of the deployment", "channel", l.channel, "by", c.By)
		}
		if err := clock.Sleep(ctx, l.pollInterval); err != nil {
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
const maxHeartbeatAge = clock.OutageTimeout + 5*time.Minute

func (o *deadOwnerDetector) isOwnerDead(d *List) bool {
	if d.Deployment == nil {
		return false
	}
	h := d.FindHeartbeat(d.Deployment.Owner)
	if h == nil {
		return true // the process has exited cleanly
	}
	if own := d.FindHeartbeat(o.self); own != nil && time.Since(own.At) > 2*HeartbeatInterval { // the backend stores no heartbeats
		o.lastChangeTime = time.Now()
		o.hasSeenOutage = true
	}
	if *h != o.lastHeartbeat || time.Since(o.lastCheckTime) > HeartbeatInterval { // after a gap: the backend was unavailable, for the owner too
		o.lastHeartbeat = *h
		o.lastChangeTime = time.Now()
	}
	o.lastCheckTime = time.Now()
	return time.Since(o.lastChangeTime) > HeartbeatTimeout || !o.hasSeenOutage && time.Since(h.At) > maxHeartbeatAge
}
