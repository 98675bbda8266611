package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RunnersPrefix + channel is the ID of the document in which the processes that run a channel's
// release write their heartbeats. It is separate from the release's document, because runners of
// earlier versions interrupt their step whenever that document changes.
const RunnersPrefix = catalog.Runners

const (
	// heartbeatInterval is the time between two heartbeats of a runner.
	heartbeatInterval = 10 * time.Second
	// heartbeatTimeout is the age of a heartbeat after which its process counts as dead.
	heartbeatTimeout = 45 * time.Second
	// heartbeatRetention is how long the heartbeat of a dead process is kept for display.
	heartbeatRetention = 24 * time.Hour
)

// Heartbeat is the sign of life of one process that runs a release.
type Heartbeat struct {
	ID string    `yaml:"id" json:"id"`
	By string    `yaml:"by" json:"by"`
	At time.Time `yaml:"at" json:"at"`
	// Revision is the revision of the release that the process has read last.
	Revision int64 `yaml:"revision" json:"revision"`
	// Wait describes a wait of known length, which ends at Until. It is empty if there is none.
	Wait  string    `yaml:"wait,omitempty" json:"wait,omitempty"`
	Until time.Time `yaml:"until,omitempty" json:"until,omitzero"`
}

// runnerList is the content of the document at [RunnersPrefix].
type runnerList struct {
	APIVersion string           `yaml:"apiVersion"`
	Channel    string           `yaml:"channel"`
	Release    string           `yaml:"release"` // the last one that a process with heartbeats has run
	Runners    []Heartbeat      `yaml:"runners,omitempty"`
	Deployment *deploymentClaim `yaml:"deployment,omitempty"` // the last one; see [Runner.deployOnce]
	// Begun is the revision of the release at which its last step began. It is kept only for plans
	// with time windows.
	Begun int64 `yaml:"begun,omitempty"`
	// WaitMessage is the newest [Heartbeat.Wait] as a message with its code, in JSON. Runners of
	// earlier versions drop it.
	WaitMessage string `yaml:"waitMessage,omitempty"`
}

// errRunnerListLost means that the document was damaged or deleted while the release ran. Its content, with
// the claim of a deployment, is unknown.
var errRunnerListLost = errors.New("the list of the processes that run the release was damaged or deleted")

func (r *Runner) parseRunners(text string) (*runnerList, error) {
	d := &runnerList{}
	if text == "" && !r.claimCache.hasSeenRunnerList() {
		return d, nil
	}
	if err := yaml.Unmarshal([]byte(text), d); err != nil {
		return nil, fmt.Errorf("%w: %w", errRunnerListLost, err)
	}
	if d.APIVersion == "" {
		return nil, errRunnerListLost
	}
	r.claimCache.markRunnerListSeen()
	return d, nil
}

// findHeartbeat returns the heartbeat of the process with the ID; nil if it has none.
func (d *runnerList) findHeartbeat(id string) *Heartbeat {
	if i := slices.IndexFunc(d.Runners, func(h Heartbeat) bool { return h.ID == id }); i >= 0 {
		return &d.Runners[i]
	}
	return nil
}

// newestHeartbeat returns the newest heartbeat; nil if there is none.
func (d *runnerList) newestHeartbeat() *Heartbeat {
	if len(d.Runners) == 0 {
		return nil
	}
	h := slices.MaxFunc(d.Runners, func(a, b Heartbeat) int { return a.At.Compare(b.At) })
	return &h
}

func (r *Runner) loadRunners(ctx context.Context, channel string) (*runnerList, error) {
	text, err := r.store.Load(ctx, RunnersPrefix+channel)
	if err != nil {
		return nil, fmt.Errorf("runners of %s: %w", channel, err)
	}
	d, err := r.parseRunners(text)
	if err != nil {
		return nil, fmt.Errorf("runners of %s: %w", channel, err)
	}
	return d, nil
}

// editRunners changes the document and retries if another process has changed it first. It replaces
// a lost document by one in which a deployment may be running: see [newRunnerListAfterLoss].
func (r *Runner) editRunners(ctx context.Context, channel string, edit func(d *runnerList)) error {
	return r.store.Edit(ctx, RunnersPrefix+channel, func(text string) (string, error) {
		d, err := r.parseRunners(text)
		if err != nil {
			r.log.Warn("release: the list of runners is damaged or missing; creating a new one", "channel", channel, "error", err)
			d = newRunnerListAfterLoss(time.Now())
		}
		d.APIVersion, d.Channel = sdk.APIVersion, channel
		r.claimCache.restoreLostClaim(d)
		edit(d)
		d.removeUnknownOwner()
		return sdk.Render(d)
	})
}

// heartbeater writes the heartbeats of a runner until end is called.
type heartbeater struct {
	mu           sync.Mutex
	release      string
	revision     int64 // revision of the release
	waitReason   message.Message
	waitEndTime  time.Time
	changeSignal wake.Signal
	stop         context.CancelFunc
	done         sync.WaitGroup
}

// startHeartbeats starts the heartbeats of a runner. They continue while the backend is unavailable.
func (r *Runner) startHeartbeats(ctx context.Context, channel string) *heartbeater {
	r = new(*r) // [Runner.Run] goes on to change its runner
	ctx, cancel := context.WithCancel(ctx)
	p := &heartbeater{changeSignal: wake.NewSignal(), stop: cancel}
	p.done.Go(func() {
		tick := time.NewTicker(heartbeatInterval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				r.removeHeartbeat(ctx, channel)
				return
			case <-p.changeSignal:
			case <-tick.C:
			}
			if err := r.writeHeartbeat(ctx, channel, p); err != nil && ctx.Err() == nil {
				r.log.Warn("release: failed to write the runner's heartbeat", "channel", channel, "error", err)
			}
		}
	})
	return p
}

func (r *Runner) writeHeartbeat(ctx context.Context, channel string, p *heartbeater) error {
	return r.editRunners(ctx, channel, func(d *runnerList) {
		now := time.Now().UTC().Truncate(time.Millisecond)
		d.Runners = slices.DeleteFunc(d.Runners, func(h Heartbeat) bool { return h.ID == r.id || now.Sub(h.At) > heartbeatRetention })
		p.mu.Lock()
		defer p.mu.Unlock()
		d.Release = p.release
		h := Heartbeat{ID: r.id, By: r.author, At: now, Revision: p.revision}
		if p.waitEndTime.After(now) {
			h.Wait, h.Until = p.waitReason.String(), p.waitEndTime
			encoded, _ := json.Marshal(p.waitReason) // a message always encodes
			d.WaitMessage = string(encoded)
		}
		d.Runners = append(d.Runners, h)
	})
}

// heartbeatRemovalTimeout is how long a runner that exits tries to remove its heartbeat.
const heartbeatRemovalTimeout = 3 * time.Second

// removeHeartbeat removes the heartbeat, so that other processes do not wait for this one.
func (r *Runner) removeHeartbeat(ctx context.Context, channel string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), heartbeatRemovalTimeout)
	defer cancel()
	err := r.editRunners(ctx, channel, func(d *runnerList) {
		d.Runners = slices.DeleteFunc(d.Runners, func(h Heartbeat) bool { return h.ID == r.id })
	})
	if err != nil {
		r.log.Warn("release: failed to remove the runner's heartbeat; other processes treat this runner as alive until it expires", "channel", channel, "error", err)
	}
}

// setReadRevision sets the revision of the release that the next heartbeat reports as read.
func (p *heartbeater) setReadRevision(rec *Record) {
	p.mu.Lock()
	same := p.revision == rec.Revision
	p.release, p.revision = rec.Release(), rec.Revision
	p.mu.Unlock()
	if !same {
		p.changeSignal.Notify()
	}
}

// recordWait adds a wait of known length to the next heartbeat.
func (p *heartbeater) recordWait(e store.Event) {
	s, ok := e.(store.Settling)
	if !ok {
		return
	}
	p.mu.Lock()
	p.waitReason, p.waitEndTime = s.Message(), time.Now().Add(s.For).UTC().Truncate(time.Millisecond)
	p.mu.Unlock()
	p.changeSignal.Notify()
}

func (p *heartbeater) stopAndWait() {
	p.stop()
	p.done.Wait()
}

// Waits returns the condition that a process of the channel's release waits for, and the minimum
// time left. It returns "" if no wait has a known end.
func (r *Runner) Waits(ctx context.Context, channel string) (what string, left time.Duration, err error) {
	m, left, err := r.WaitMessage(ctx, channel)
	return m.String(), left, err
}

// WaitMessage is like [Runner.Waits], but returns the condition in the form that the panel translates.
func (r *Runner) WaitMessage(ctx context.Context, channel string) (what message.Message, left time.Duration, err error) {
	d, err := r.loadRunners(ctx, channel)
	if err != nil {
		return what, 0, err
	}
	var coded message.Message
	_ = json.Unmarshal([]byte(d.WaitMessage), &coded) // without it, the text has no code
	for _, h := range d.Runners {
		if until := time.Until(h.Until); until > left {
			what, left = coded.OrText(h.Wait), until
		}
	}
	return what, left, nil
}
