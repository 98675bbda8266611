package response

import (
	"cmp"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Harm has one owner. If the gate of another release on the same path has just convicted its code, this release names
// that one, and waits. Only a proof against its own code counts meanwhile.

// Others describes the releases of other channels on the path of this one. It is zero while users are well.
type Others struct {
	// WithShare is a channel whose new code gets requests, or may get them at any time; "" if there is none.
	WithShare string
	// Convicted is the release that a gate has aborted last; zero if there is none.
	Convicted Culprit
	// LastConvicted is the same, but may be a release that shares only the callers with this one.
	LastConvicted Culprit
}

// Add notes a release, which may be zero.
func (o *Others) Add(c Culprit, isOnPath bool) {
	if isOnPath && c.At.After(o.Convicted.At) {
		o.Convicted = c
	}
	if c.At.After(o.LastConvicted.At) {
		o.LastConvicted = c
	}
}

// Culprit is a release of another channel that its gate has aborted.
type Culprit struct {
	Channel string    `yaml:"channel,omitempty"`
	Release string    `yaml:"release,omitempty"`
	Since   time.Time `yaml:"since,omitempty"` // the end of its deployment
	At      time.Time `yaml:"at,omitempty"`    // of the abort
}

// maxAftermath is how long after its abort a release may still begin to harm users. It covers the drain.
const maxAftermath = 15 * time.Second

var (
	textCulprit      = message.Declare("response.culprit", "the gate of channel %s has found the cause, and has aborted its release %s")
	textAwaitsOthers = message.Declare("response.awaits-culprit", "this release waits up to %s for the end of the harm")
)

// Explains reports whether the release may have caused harm that has begun at a time.
func (c Culprit) Explains(since time.Time) bool {
	return !since.IsZero() && since.Before(c.At.Add(maxAftermath))
}

// Covers reports whether failures between two times have begun with the new code of the release, and have ended with it.
func (c Culprit) Covers(since, until time.Time) bool {
	return c.Explains(since) && since.After(c.Since) && until.Before(c.At.Add(maxAftermath+maxRecovery))
}

// Message names the release.
func (c Culprit) Message() message.Message { return textCulprit.New(c.Channel, c.Release) }

// harmBegan returns the beginning of the present harm; zero without harm.
func (d *decider) harmBegan() time.Time {
	return cmp.Or(d.state.SharedHarm.ReturnedAt, d.state.SharedHarm.Since, d.Findings.First(finding.Episode).Since)
}

// recordCulprit remembers the other release, which may end before the harm does.
func (d *decider) recordCulprit() {
	if c := d.Others.Convicted; c.At.After(d.state.Culprit.At) && c.Explains(d.harmBegan()) {
		d.state.Culprit = c
	}
}

// awaitsCulprit reports whether the present harm counts as that of another release.
func (d *decider) awaitsCulprit() bool {
	c := d.state.Culprit
	return c.Explains(d.harmBegan()) && d.Now.Sub(d.harmBegan()) < d.patience()
}

// tellOfCulprit names the other release once.
func (d *decider) tellOfCulprit() Action {
	c := d.state.Culprit
	if !d.awaitsCulprit() || d.state.Told.Culprit.Equal(c.At) {
		return Action{}
	}
	d.state.Told.Culprit = c.At
	text := c.Message()
	if harm := cmp.Or(d.harm().Text, d.harmOn(d.second()).Text); !harm.IsZero() {
		text = message.Join(DescribeHarm(harm), text, textAwaitsOthers.New(d.patience()))
	}
	d.recordIncident(text)
	return Action{Tell, Event{Cause: Outside, Reason: text}}
}
