package store

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The functions of this file return the document of the next step. They are pure: they do not
// change cur. They do not check whether the step may already be published; Check and the waits
// do.

func nextRevision(cur *sdk.Channel) *sdk.Channel {
	next := cur.Clone()
	next.Revision++
	next.Publish = sdk.PublishInfo{}
	return next
}

// validated returns next, or an error if next is not a valid document.
func validated(next *sdk.Channel) (*sdk.Channel, error) {
	if err := next.Validate(); err != nil {
		return nil, refuse(S1, next, "%v", err)
	}
	return next, nil
}

func checkActive(cur *sdk.Channel, color sdk.Color) error {
	if color != sdk.Blue && color != sdk.Green {
		return refuse(Order, cur, "which colour? (blue or green)")
	}
	if !cur.IsActive() {
		return refuse(Order, cur, "the channel is %s; activate it first", cur.State)
	}
	return nil
}

// checkOtherFull returns an error unless the other colour is full. Otherwise messages without a
// colour and jobs would have no process after color has left.
func checkOtherFull(cur *sdk.Channel, color sdk.Color) error {
	other := color.Other()
	if cur.Stage.Of(other) != sdk.Full {
		return refuse(S1, cur, "%s is only %s; promote it before %s leaves", other, cur.Stage.Of(other), color)
	}
	return nil
}

// Activate returns the document that starts a release: both colours are full, with shares 1:1.
// From then on each request stays on one colour. Nothing else changes for calls.
func Activate(cur *sdk.Channel, release sdk.Release) (*sdk.Channel, error) {
	if cur.IsActive() {
		return nil, refuse(Order, cur, "the channel is active already")
	}
	next := nextRevision(cur)
	next.State, next.Release, next.Passes = sdk.Active, release, nil
	next.Stage, next.Share = sdk.Both(sdk.Full), sdk.Both(1)
	return validated(next)
}

// Register returns the document in which a colour comes in: its instances are enabled in the
// registry, and it has no share yet.
func Register(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := checkActive(cur, color); err != nil {
		return nil, err
	}
	if cur.Stage.Of(color) != sdk.Out {
		return nil, refuse(Order, cur, "%s is %s already", color, cur.Stage.Of(color))
	}
	next := nextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Registered)
	return validated(next)
}

// Split returns the document with new shares. A colour that gets a share must be registered;
// Split raises it to consuming.
func Split(cur *sdk.Channel, share sdk.PerColor[int]) (*sdk.Channel, error) {
	if err := checkActive(cur, sdk.Blue); err != nil {
		return nil, err
	}
	next := nextRevision(cur)
	next.Share = share
	for _, c := range sdk.Colors {
		switch stage := cur.Stage.Of(c); {
		case share.Of(c) <= 0:
		case stage == sdk.Out:
			return nil, refuse(S1, cur, "%s is out; open it before it gets a share", c)
		case stage == sdk.Registered:
			next.Stage = next.Stage.With(c, sdk.Consuming)
		}
	}
	return validated(next)
}

// Promote returns the document that raises a colour from consuming to full.
func Promote(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := checkActive(cur, color); err != nil {
		return nil, err
	}
	switch cur.Stage.Of(color) {
	case sdk.Full:
		return nil, refuse(Order, cur, "%s is full already", color)
	case sdk.Consuming:
	default:
		return nil, refuse(Order, cur, "%s is %s; give it a share before it is promoted", color, cur.Stage.Of(color))
	}
	next := nextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Full)
	return validated(next)
}

// zeroShare sets the share of a colour to 0, and that of the other colour to at least 1.
func zeroShare(share sdk.PerColor[int], color sdk.Color) sdk.PerColor[int] {
	other := color.Other()
	return share.With(color, 0).With(other, max(1, share.Of(other)))
}

// Withhold returns the document of the first step of a close: no new request is decided for the
// colour.
func Withhold(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := checkActive(cur, color); err != nil {
		return nil, err
	}
	if err := checkOtherFull(cur, color); err != nil {
		return nil, err
	}
	if cur.Share.Of(color) == 0 {
		return nil, refuse(Order, cur, "%s has no share", color)
	}
	next := withoutGuests(cur, color)
	next.Share = zeroShare(cur.Share, color)
	return validated(next)
}

// HandOver returns the document of the second step of a close: the other colour takes over the
// consumer groups and jobs of the colour.
func HandOver(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := checkActive(cur, color); err != nil {
		return nil, err
	}
	if err := checkOtherFull(cur, color); err != nil {
		return nil, err
	}
	if cur.Share.Of(color) != 0 {
		return nil, refuse(Order, cur, "%s still has a share of %d", color, cur.Share.Of(color))
	}
	if cur.Stage.Of(color) <= sdk.Registered {
		return nil, refuse(Order, cur, "%s is %s already", color, cur.Stage.Of(color))
	}
	next := nextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Registered)
	return validated(next)
}

// TakeOut returns the document of the third step of a close: the instances of the colour are
// disabled in the registry.
func TakeOut(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := checkActive(cur, color); err != nil {
		return nil, err
	}
	if err := checkOtherFull(cur, color); err != nil {
		return nil, err
	}
	if cur.Stage.Of(color) != sdk.Registered {
		return nil, refuse(Order, cur, "%s is %s, not registered", color, cur.Stage.Of(color))
	}
	next := nextRevision(cur)
	next.Stage = next.Stage.With(color, sdk.Out)
	return validated(next)
}

// Withdraw returns the document of the first step of an abort. In one publish, the colour loses
// its share, its consumer groups and its jobs. The other colour becomes full if it is not.
func Withdraw(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	if err := checkActive(cur, color); err != nil {
		return nil, err
	}
	if other := color.Other(); cur.Stage.Of(other) == sdk.Out {
		return nil, refuse(S2, cur, "%s is out and cannot take the traffic of %s", other, color)
	}
	next := withoutGuests(cur, color)
	next.Share = zeroShare(cur.Share, color)
	next.Stage = next.Stage.With(color, min(cur.Stage.Of(color), sdk.Registered)).With(color.Other(), sdk.Full)
	return validated(next)
}

// WithdrawHard returns a document that does both steps of an abort in one publish. Requests that
// are in flight on the colour continue as cross-colour calls.
func WithdrawHard(cur *sdk.Channel, color sdk.Color) (*sdk.Channel, error) {
	next, err := Withdraw(cur, color)
	if err != nil {
		return nil, err
	}
	next.Stage = next.Stage.With(color, sdk.Out)
	return validated(next)
}

// Balance returns the document that ends the work of a release: both colours are full, with
// shares 1:1.
func Balance(cur *sdk.Channel) (*sdk.Channel, error) {
	if err := checkActive(cur, sdk.Blue); err != nil {
		return nil, err
	}
	for _, c := range sdk.Colors {
		if stage := cur.Stage.Of(c); stage < sdk.Consuming {
			return nil, refuse(Order, cur, "%s is %s; open it and give it a share first", c, stage)
		}
	}
	next := nextRevision(cur)
	next.Stage, next.Share = sdk.Both(sdk.Full), sdk.Both(1)
	return validated(next)
}

// Deactivate returns the document that ends a release. Requests do not stay on one colour any
// more.
func Deactivate(cur *sdk.Channel) (*sdk.Channel, error) {
	if err := checkActive(cur, sdk.Blue); err != nil {
		return nil, err
	}
	if cur.Stage != sdk.Both(sdk.Full) || cur.Share.Blue != cur.Share.Green {
		return nil, refuse(Order, cur, "both colours must be full with equal shares (they are %s:%s, %d:%d)",
			cur.Stage.Blue, cur.Stage.Green, cur.Share.Blue, cur.Share.Green)
	}
	next := nextRevision(cur)
	next.State, next.Passes, next.Versions = sdk.Idle, nil, nil
	return validated(next)
}

// Probe returns the document with the same rules and a new revision. It makes every process
// report its current counters.
func Probe(cur *sdk.Channel) (*sdk.Channel, error) { return validated(nextRevision(cur)) }

// Republish returns the same document as [Probe], with a revision higher than above. It repairs a
// backend that was restored from an old backup.
func Republish(cur *sdk.Channel, above int64) (*sdk.Channel, error) {
	next := nextRevision(cur)
	next.Revision = max(next.Revision, above+1)
	return validated(next)
}

// Proof contains the results of the last wait that [Check] needs.
type Proof struct {
	// Serving has a revision for each colour. All expected processes of the colour have converged
	// at this revision, and the colour has been in since then without a break. 0 means that there
	// is no such proof.
	Serving sdk.PerColor[int64]
	// Claimed is true if the channel has claimed all its services in the index.
	Claimed bool
	// Forced is true if an operator accepts the risk of a missing proof.
	Forced bool
}

// Check validates the publish of next over prev by the rules S1, S2 and S3. This package calls it
// directly before each compare-and-swap of a release step.
func Check(prev, next *sdk.Channel, proof Proof) error {
	if err := next.Validate(); err != nil {
		return refuse(S1, next, "%v", err)
	}
	if next.Name != prev.Name || next.Revision != prev.Revision+1 {
		return refuse(S1, next, "revision %d of %q cannot follow revision %d of %q", next.Revision, next.Name, prev.Revision, prev.Name)
	}
	if next.IsActive() && !prev.IsActive() && !proof.Claimed {
		return refuse(S3, next, "its services are not claimed in the index")
	}
	if next.IsActive() && prev.IsActive() && !sameServices(prev, next) && !isContinuation(prev, next, proof) {
		return refuse(S3, next, "the services of an active channel cannot change")
	}
	for _, c := range sdk.Colors {
		if !fleet.Serves(prev, c) || fleet.Serves(next, c) {
			continue
		}
		if err := checkLeave(prev, next, c, proof); err != nil {
			return err
		}
	}
	return nil
}

func checkLeave(prev, next *sdk.Channel, color sdk.Color, proof Proof) error {
	other := color.Other()
	if !fleet.Serves(prev, other) || !fleet.Serves(next, other) {
		return refuse(S2, next, "%s cannot leave in a publish in which %s is not in, or just comes in", color, other)
	}
	if at := proof.Serving.Of(other); !proof.Forced && (at <= 0 || at > prev.Revision) {
		return refuse(S2, next, "%s cannot leave: not every process of %s has converged at a revision in which %s is in", color, other, other)
	}
	return nil
}

// isContinuation reports whether next begins another release in the active channel, with additional
// services that the channel has claimed.
func isContinuation(prev, next *sdk.Channel, proof Proof) bool {
	return proof.Claimed && next.Release.ID != prev.Release.ID && !slices.ContainsFunc(prev.Services, func(s string) bool { return !next.Has(s) })
}

func sameServices(a, b *sdk.Channel) bool {
	if len(a.Services) != len(b.Services) {
		return false
	}
	for _, s := range a.Services {
		if !b.Has(s) {
			return false
		}
	}
	return true
}
