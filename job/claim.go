package job

import (
	"errors"
	"fmt"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Times of the lease of a shard. The process that runs the shard renews its claim. If it cannot, it
// stops the run well before another process takes the shard over.
const (
	renewInterval = 10 * time.Second
	leaseTimeout  = 20 * time.Second // since the start of the last successful renewal
	claimExpiry   = 45 * time.Second // without a change of the claim, as seen by the process that takes over
)

// ErrClaim reports that a claim cannot be read, for example after a manual edit.
var ErrClaim = errors.New("invalid claim")

// triggerTime is a trigger time of a job.
type triggerTime struct {
	at   time.Time
	lane string // lane in which an operator requested the run; "" for the baseline
}

// Claim is the document of a shard. It names the process that runs the shard, or ran it last.
// Claims change only by compare-and-set, so that one process at a time has the shard.
type Claim struct {
	Token   int64     `yaml:"token"`             // of the newest start; each start has a greater one
	Fire    time.Time `yaml:"fire"`              // newest trigger time that was started or skipped
	Lane    string    `yaml:"lane,omitempty"`    // lane of the newest start; "" for the baseline
	InLane  time.Time `yaml:"inLane,omitempty"`  // like Fire, for runs in lanes; the two do not delay each other
	Running bool      `yaml:"running,omitempty"` // the process in By is running the shard
	By      string    `yaml:"by"`                // [Member].ID of the process
	Host    string    `yaml:"host,omitempty"`    // host of the process, for operators
	Beat    int64     `yaml:"beat,omitempty"`    // number of renewals since the start
	Nonce   string    `yaml:"nonce,omitempty"`   // makes the document unique
	// Skipped lists ranges of trigger times that never ran, as "after/before". Ahead is the newest
	// trigger time of all while Fire is inside such a range. See [Claim.At].
	Skipped string    `yaml:"skipped,omitempty"`
	Ahead   time.Time `yaml:"ahead,omitempty"`
	// Cut means that an abort, a stop or a crash has ended the newest run of the baseline early.
	Cut bool `yaml:"cut,omitempty"`
}

// parseClaim parses the document of a shard. An empty document is the claim of a shard that has
// never run.
func parseClaim(text string) (c Claim, err error) {
	if text == "" {
		return c, nil
	}
	if err := yaml.Unmarshal([]byte(text), &c); err != nil {
		return c, fmt.Errorf("%w: %w", ErrClaim, err)
	}
	if c.Token < 1 || c.Running && c.By == "" {
		return c, fmt.Errorf("%w: the token must be positive, and a running shard needs an owner (token: %d, running: %t, by: %q)", ErrClaim, c.Token, c.Running, c.By)
	}
	return c, nil
}

// document returns the claim as text, with a new nonce.
func (c Claim) document(nonce string) (string, error) {
	c.Nonce = nonce
	return sdk.Render(c)
}

// withStart returns the claim of a process that starts the shard for a trigger time. The token is the
// current time in milliseconds since 1970, or the last token + 1 if that is greater. Tokens
// therefore also grow after claims were lost or restored from a backup.
func (c Claim) withStart(f triggerTime, self Member, now time.Time) Claim {
	next := Claim{
		Token: max(c.Token+1, now.UnixMilli()), Fire: c.Fire, InLane: c.InLane, Lane: f.lane, Running: true, By: self.ID, Host: self.Host,
		Skipped: c.Skipped, Ahead: c.Ahead, Cut: c.Cut && !isBaseline(f.lane),
	}
	return next.withHandledTrigger(f)
}

// lastTrigger returns the newest trigger time that was started: in lanes, or in the baseline if lane is
// "".
func (c Claim) lastTrigger(lane string) time.Time {
	if lane != "" {
		return c.InLane
	}
	return c.Fire
}

// withHandledTrigger returns the claim with all trigger times up to f marked as handled.
func (c Claim) withHandledTrigger(f triggerTime) Claim {
	if f.lane != "" {
		c.InLane = f.at.UTC()
	} else {
		c.Fire = f.at.UTC()
	}
	return c
}

// withRenewal returns the claim after one more renewal.
func (c Claim) withRenewal() Claim {
	c.Beat++
	return c
}

// withRunEnded returns the claim after the end of the run.
func (c Claim) withRunEnded(wasCut bool) Claim {
	c.Running, c.Cut = false, c.Cut || wasCut && isBaseline(c.Lane)
	return c
}

// isBaseline reports whether a run in the lane does the work of the baseline. A run on a colour does.
func isBaseline(lane string) bool { return lane == "" || ColorOfLane(lane) != sdk.Neutral }

// claimAction is the next step of a process for a shard and a trigger time.
type claimAction int

const (
	doNothing        claimAction = iota // nothing to do: the run was started, and the shard is not running
	startRun                            // start the run
	waitForOwner                        // another process runs the shard: check again later
	releaseDeadClaim                    // the process that ran the shard is dead, and its run is not repeated: end the claim
)

// nextAction returns the next step for the trigger time due. still is how long this process has seen the
// same claim, by its own clock. again is true if a run whose process died is repeated. The process
// self does not run the shard now: a claim that says so belongs to a run whose end could not be
// written.
//
// Runs in the baseline and runs in lanes do not change each other's claims unless they need the
// shard. If they do, a run in a lane also waits for a run that must be repeated, and for an
// unreadable claim to be replaced.
func (c Claim) nextAction(due triggerTime, self string, still time.Duration, again bool) claimAction {
	owed, same := c.lastTrigger(due.lane).Before(due.at), c.Lane == due.lane
	again = again && c.By != self
	switch {
	case !c.Running && owed:
		return startRun
	case !owed && (!c.Running || !same):
		return doNothing
	case c.By != self && still < claimExpiry, !same && due.lane != "" && (again || c.By == unknownOwner):
		return waitForOwner
	case owed, again:
		return startRun
	}
	return releaseDeadClaim
}
