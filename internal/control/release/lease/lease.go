// Package lease knows which runners of a release are alive, and which one deploys. Runners write heartbeats, what
// they wait for, their verdict, and their claim of a deployment into one document.
package lease

import (
	"context"
	"crypto/rand"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// HeartbeatInterval is the time between two heartbeats of a runner.
	HeartbeatInterval = 10 * time.Second
	// HeartbeatTimeout is the age of a heartbeat after which its process counts as dead.
	HeartbeatTimeout = 45 * time.Second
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
	Wait  message.Message `yaml:"wait,omitempty" json:"wait,omitzero"`
	Until time.Time       `yaml:"until,omitempty" json:"until,omitzero"`
}

// List is the content of the document at [catalog.Runners].
type List struct {
	APIVersion string      `yaml:"apiVersion"`
	Channel    string      `yaml:"channel"`
	Release    string      `yaml:"release"` // the last one that a process with heartbeats has run
	Runners    []Heartbeat `yaml:"runners,omitempty"`
	Deployment *Claim      `yaml:"deployment,omitempty"` // the last one; see [Lease.DeployOnce]
	// Begun is the revision of the release at which its last step began. It is kept only for plans
	// with time windows.
	Begun int64 `yaml:"begun,omitempty"`
	// WaitMessage is the newest [Heartbeat.Wait] as a message with its code, in JSON.
	WaitMessage message.Coded `yaml:"waitMessage,omitempty"`
	// Blocked has the blockers of the present step in JSON; see [List.BlockedAt].
	Blocked string `yaml:"blocked,omitempty"`
	// Measurement has the verdict and the counts of the runners; see [List.MeasurementOf].
	Measurement string `yaml:"measurement,omitempty"`

	unchangedFor time.Duration
}

// restoreWaitCode gives the newest wait its code. The document has one code for all heartbeats.
func (d *List) restoreWaitCode() {
	for i := range d.Runners {
		if h := &d.Runners[i]; h.Wait.String() == d.WaitMessage.String() {
			h.Wait = d.WaitMessage.Message
		}
	}
}

// FindHeartbeat returns the heartbeat of the process with the ID; nil if it has none.
func (d *List) FindHeartbeat(id string) *Heartbeat {
	if i := slices.IndexFunc(d.Runners, func(h Heartbeat) bool { return h.ID == id }); i >= 0 {
		return &d.Runners[i]
	}
	return nil
}

// NewestHeartbeat returns the newest heartbeat; nil if there is none.
func (d *List) NewestHeartbeat() *Heartbeat {
	if len(d.Runners) == 0 {
		return nil
	}
	h := slices.MaxFunc(d.Runners, func(a, b Heartbeat) int { return a.At.Compare(b.At) })
	return &h
}

// ErrLost means that the document was damaged or deleted while the release ran. Its content, with
// the claim of a deployment, is unknown.
var ErrLost = message.Declare("lease.runners-lost", "the list of the processes that run the release was damaged or deleted").NewError()

// Load returns the list of a channel. It is empty if there is no document.
func Load(ctx context.Context, s *store.Store, channel string) (*List, error) {
	return (&Lease{store: s, channel: channel}).Load(ctx)
}

// Lease is the entry of one runner in the list. Its methods are safe for concurrent use.
type Lease struct {
	store        *store.Store
	channel      string
	id           string
	author       string
	log          *slog.Logger
	pollInterval time.Duration
	changeSignal wake.Signal
	hasSeenList  atomic.Bool           // a missing document is then a lost one
	claim        atomic.Pointer[Claim] // kept in case the document is lost; nil: this process does not deploy

	mu          sync.Mutex
	release     string
	revision    int64 // of the release
	waitReason  message.Message
	waitEndTime time.Time
	waits       waits
	storedWaits timeline.Blocked // of the last heartbeat
	renewedAt   time.Time
	measurement Measurement
}

// New returns a lease. It writes nothing.
func New(s *store.Store, channel, author string, log *slog.Logger, pollInterval time.Duration) *Lease {
	return &Lease{store: s, channel: channel, id: rand.Text()[:8], author: author, log: log, pollInterval: pollInterval, changeSignal: wake.NewSignal()}
}

func (l *Lease) parse(text string) (*List, error) {
	d := &List{}
	if text == "" && !l.hasSeenList.Load() {
		return d, nil
	}
	if err := yaml.Unmarshal([]byte(text), d); err != nil {
		return nil, message.Because.NewError(ErrLost, err)
	}
	if d.APIVersion == "" {
		return nil, ErrLost
	}
	d.restoreWaitCode()
	l.hasSeenList.Store(true)
	return d, nil
}

// Load returns the list. If a heartbeat has a time at which it cannot have been written by the clock of this process, it
// gets the time at which the store first read it.
func (l *Lease) Load(ctx context.Context) (d *List, err error) {
	began := time.Now()
	text, err := l.store.Load(ctx, catalog.Runners+l.channel)
	if err == nil {
		d, err = l.parse(text)
	}
	if err != nil {
		return nil, textInRunners.NewError(l.channel, err)
	}
	d.convertToLocalTime(l.observe(d, began))
	return d, nil
}

// Edit changes the document and retries if another process has changed it first. It replaces
// a lost document by one in which a deployment may be running: see [newRunnerListAfterLoss].
func (l *Lease) Edit(ctx context.Context, edit func(d *List)) error {
	began, edited := time.Now(), &List{}
	err := l.store.Edit(ctx, catalog.Runners+l.channel, func(text string) (string, error) {
		d, err := l.parse(text)
		if err != nil {
			l.log.Warn("release: the list of runners is damaged or missing; creating a new one", "channel", l.channel, "error", err)
			d = newRunnerListAfterLoss()
		}
		d.APIVersion = sdk.APIVersion
		d.Channel = l.channel
		isClaimLost := d.Deployment == nil || d.Deployment.Owner == UnknownOwnerID
		if held := l.claim.Load(); held != nil && isClaimLost {
			d.Deployment = new(*held)
		}
		edit(d)
		d.removeUnknownOwner()
		edited = d
		return sdk.Render(d)
	})
	if err == nil { // only then was the edited text the present one
		l.observe(edited, began) // so each heartbeat of this runner also watches those of the others
	}
	return err
}

// StartHeartbeats writes heartbeats, also while the backend is unavailable. stop removes the heartbeat.
func (l *Lease) StartHeartbeats(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	done.Go(func() {
		defer l.removeHeartbeat(ctx)
		for tick := time.Tick(HeartbeatInterval); ; {
			select {
			case <-ctx.Done():
				return
			case <-l.changeSignal:
			case <-tick:
			}
			if err := l.Edit(ctx, l.renewHeartbeat); err != nil && ctx.Err() == nil {
				l.log.Warn("release: failed to write the runner's heartbeat", "channel", l.channel, "error", err)
			}
		}
	})
	return func() {
		cancel()
		done.Wait()
	}
}

func (l *Lease) renewHeartbeat(d *List) {
	now := clock.Now()
	d.Runners = slices.DeleteFunc(d.Runners, func(h Heartbeat) bool { return h.ID == l.id || now.Sub(h.At) > heartbeatRetention })
	l.mu.Lock()
	defer l.mu.Unlock()
	d.Release = l.release
	h := Heartbeat{ID: l.id, By: l.author, At: now, Revision: l.revision}
	if l.waitEndTime.After(now) {
		h.Wait = l.waitReason
		h.Until = l.waitEndTime
		d.WaitMessage = l.waitReason.Coded()
	}
	l.storedWaits, l.renewedAt = l.waits.blocked(now), now
	d.setBlocked(h, l.storedWaits)
	d.setMeasurement(l.measurement)
	d.Runners = append(d.Runners, h)
}

// heartbeatRemovalTimeout is how long a runner that exits tries to remove its heartbeat.
const heartbeatRemovalTimeout = 3 * time.Second

// removeHeartbeat removes the heartbeat, so that other processes do not wait for this one.
func (l *Lease) removeHeartbeat(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), heartbeatRemovalTimeout)
	defer cancel()
	err := l.Edit(ctx, func(d *List) {
		d.Runners = slices.DeleteFunc(d.Runners, func(h Heartbeat) bool { return h.ID == l.id })
	})
	if err != nil {
		l.log.Warn("release: failed to remove the runner's heartbeat; other processes treat this runner as alive until it expires", "channel", l.channel, "error", err)
	}
}

// SetReadRevision sets the revision of the release that the next heartbeat reports as read.
func (l *Lease) SetReadRevision(release string, revision int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.revision != revision {
		l.changeSignal.Notify()
	}
	l.release = release
	l.revision = revision
}

// recordDelay adds a wait of known length to the next heartbeat.
func (l *Lease) recordDelay(s store.Settling) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waitReason = s.What
	l.waitEndTime = clock.Now().Add(s.For).Truncate(time.Millisecond)
	l.changeSignal.Notify()
}

// IsOnlyRunner reports whether no other runner of the channel is known to live.
func (l *Lease) IsOnlyRunner(ctx context.Context) bool {
	d, err := l.Load(ctx)
	return err != nil || !slices.ContainsFunc(d.Runners, func(h Heartbeat) bool { return h.ID != l.id && time.Since(h.At) <= HeartbeatTimeout })
}
