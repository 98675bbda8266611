package transition

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// AdmitGuest returns the document in which a guest may use a colour with signed passes. key is the
// public key of the signer. The new permission replaces the guest's earlier one for this colour.
// AdmitGuest also removes guests with an expired permission.
//
// If messages is true, a registered colour begins to consume, so that its own code handles the
// messages that its guests' requests send. AdmitGuest is pure.
func AdmitGuest(cur *sdk.Channel, g sdk.Guest, key string, messages bool, at time.Time) (*sdk.Channel, error) {
	if err := CheckActive(cur, g.Color); err != nil {
		return nil, err
	}
	if cur.Zero != nil && cur.Zero.Color == g.Color {
		return nil, NewRuleError(RuleStepOrder, cur, textLiftFirst.NewError(cur.Zero))
	}
	next := NextRevision(cur)
	if next.Passes == nil {
		next.Passes = &sdk.Passes{}
	}
	if !slices.Contains(next.Passes.Keys, key) {
		next.Passes.Keys = append(next.Passes.Keys, key)
	}
	next.Passes.Guests = append(slices.DeleteFunc(next.Passes.Guests, func(o sdk.Guest) bool {
		return o.Name == g.Name && o.Color == g.Color || !at.Before(o.Until)
	}), g)
	if messages && cur.Stage.Of(g.Color) == sdk.Registered {
		next.Stage = next.Stage.With(g.Color, sdk.Consuming)
	}
	next.Requires = next.Needs()
	return ValidateDocument(next)
}

// HasGuests reports whether a guest may use the colour.
func HasGuests(ch *sdk.Channel, color sdk.Color) bool {
	return ch.Passes != nil && slices.ContainsFunc(ch.Passes.Guests, func(g sdk.Guest) bool { return g.Color == color })
}

// RemoveGuestsOfColor returns the next document without the guests of a colour. A colour that closes
// must not get new requests.
func RemoveGuestsOfColor(cur *sdk.Channel, color sdk.Color) *sdk.Channel {
	return RemoveGuests(cur, func(g sdk.Guest) bool { return g.Color == color })
}

// RemoveGuests returns the next document without the guests that match.
func RemoveGuests(cur *sdk.Channel, match func(sdk.Guest) bool) *sdk.Channel {
	next := NextRevision(cur)
	if next.Passes == nil {
		return next
	}
	if next.Passes.Guests = slices.DeleteFunc(next.Passes.Guests, match); len(next.Passes.Guests) == 0 {
		next.Passes = nil
	}
	next.Requires = next.Needs()
	return next
}
