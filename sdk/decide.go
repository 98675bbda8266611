package sdk

import (
	"encoding/binary"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

// Reason is the reason for a decision.
type Reason string

// The reasons. The reason of an entry rule is "entry:" and its name, or "chance:" and its name if
// the rule selects requests at random.
const (
	None      Reason = ""          // the service is in no active channel
	Carried   Reason = "carried"   // decided earlier by another process
	Arrived   Reason = "arrived"   // the request reached a process of another colour than the one it carried
	OwnColor  Reason = "self"      // the deciding process belongs to the channel itself
	ByPass    Reason = "pass"      // the request contains a valid pass
	ByKey     Reason = "key"       // hash of the channel's key attribute
	ByVisitor Reason = "visitor"   // hash of the ID in the visitor's cookie
	ByShare   Reason = "share"     // hash of the request's seed
	Braked    Reason = "brake"     // the root sees the other colour fail, and sends it only probes
	Late      Reason = "late"      // the root did not know that the channel is active
	Corrected Reason = "corrected" // the decided colour has no live instance
	Empty     Reason = "empty"     // no colour is live, or whenEmpty is fail: see Decision.Refused
)

// Decision is the colour of one request in one channel. The zero Decision allows any instance.
type Decision struct {
	Channel  string
	Color    Color // colour that the call goes to; Neutral: any instance
	From     Color // colour before a correction for this call; otherwise equal to Color
	Reason   Reason
	Revision int64 // revision of the channel's rules at the time of the decision
	Refused  bool  // whenEmpty is fail: the call must fail
	Ignored  Ignored
}

// Crossing reports whether the call goes to another colour than the decided one.
func (d Decision) Crossing() bool { return d.Color != d.From }

// Find returns the decision for a channel, if there is one.
func Find(decisions []Decision, channel string) (Decision, bool) {
	for i := range decisions {
		if decisions[i].Channel == channel {
			return decisions[i], true
		}
	}
	return Decision{}, false
}

// Seed identifies a request that has no key. The same seed gives the same decisions under the
// same rules in every process. It is drawn once per request and travels with it.
type Seed uint32

// SeedOf returns the seed for a W3C trace ID.
func SeedOf(traceID [16]byte) Seed {
	hi, lo := binary.BigEndian.Uint64(traceID[:8]), binary.BigEndian.Uint64(traceID[8:])
	return Seed(mixBits(hi^mixBits(lo)) >> 32)
}

// Attributes returns the attributes of a request at its root, such as headers or a user ID.
// Attributes do not travel with the request. A nil Attributes has none.
type Attributes func(name string) (value string, ok bool)

// Live is the set of colours of a service with at least one instance that the caller sees.
type Live uint8

// LiveOf returns the set of the given colours. Neutral stands for instances without a colour.
func LiveOf(colors ...Color) Live {
	var l Live
	for _, c := range colors {
		l |= 1 << c
	}
	return l
}

// Has reports whether the set contains the colour.
func (l Live) Has(c Color) bool { return l&(1<<c) != 0 }

// Caller describes the process that decides.
type Caller struct {
	Service string
	Color   Color
	Lane    string // "": the process is in no lane
	// Converged reports that the process follows the rules and sees their effect. Only then does
	// Decide refuse calls because of whenEmpty: fail.
	Converged bool
}

// Request describes the request to decide.
type Request struct {
	Carried    []Decision // earlier decisions for the request
	Seed       Seed
	Lane       string     // lane of the request; "": none
	Attributes Attributes // at the root only
	Visitor    string     // at the root only: the ID of a browser; "": none
	// Now is the clock for rules with time conditions or an expiry. If it is nil, they do not
	// match.
	Now func() time.Time
}

// Decide returns the colour for a call to service. It is a pure function: the same arguments give
// the same result in every process. It does not allocate.
//
// The first rule that applies decides:
//
//  1. The service is in no active channel: the zero Decision. Exception: Decide follows a
//     carried decision that was made at a newer revision than these rules have.
//  2. The caller belongs to the same channel: the caller's own colour, even if the request
//     carries another one.
//  3. The request carries a decision for the channel: that colour.
//  4. Otherwise Decide makes the decision now, with the reason [Late].
//
// If the decided colour is not live, whenEmpty defines the result: the other colour for this call
// only, or a refused call. A colour is live if the rules have it registered and the caller sees
// an instance of it. If no colour is live, the call may go to any instance.
//
// caller and live describe the process that makes the call.
func (r *Rules) Decide(caller Caller, service string, req Request, live Live) Decision {
	c := r.channelByService[service]
	if c == nil {
		return r.decideForIdleService(service, req, live)
	}
	d, found := Find(req.Carried, c.Name)
	switch {
	case caller.Color != Neutral && r.channelByService[caller.Service] == c:
		d = decideOwnColor(c, caller.Color, d, found)
	case found:
		d.Reason, d.From = Carried, d.Color
	default:
		d = c.decide(req)
		d.Reason = Late
	}
	return applyEmptyColorPolicy(d, c.Channel, caller, live)
}

// decideForIdleService handles a service that belongs to no active channel. It follows a carried decision
// if that was made at a newer revision of a channel that lists the service.
func (r *Rules) decideForIdleService(service string, req Request, live Live) Decision {
	for _, d := range req.Carried {
		if ch := r.channelByName[d.Channel]; ch != nil && d.Revision > ch.Revision && ch.Has(service) {
			d.Reason, d.From = Carried, d.Color
			return applyEmptyColorPolicy(d, ch, Caller{}, live)
		}
	}
	return Decision{}
}

// Newer reports whether a carried decision was made at a newer revision than these rules have.
// The caller should then call [Client.Refresh].
func (r *Rules) Newer(carried []Decision) (channel string, revision int64, newer bool) {
	for i := range carried {
		ch := r.channelByName[carried[i].Channel]
		if ch == nil || ch.Revision < carried[i].Revision {
			return carried[i].Channel, carried[i].Revision, true
		}
	}
	return "", 0, false
}

// DecideRoot decides a request at its root for all active channels and appends the decisions to
// into. It does not check which colours are live. It keeps decisions that the request already
// carries.
func (r *Rules) DecideRoot(caller Caller, req Request, into []Decision) []Decision {
	for _, c := range r.activeChannels {
		if _, found := Find(req.Carried, c.Name); found {
			continue
		}
		if caller.Color != Neutral && r.channelByService[caller.Service] == c {
			into = append(into, decideOwnColor(c, caller.Color, Decision{}, false))
			continue
		}
		into = append(into, c.decide(req))
	}
	return into
}

// Arrive returns the decisions for all further calls of a request that has reached this process,
// appended to into. If the process belongs to an active channel, its own colour replaces the
// carried one ([Arrived]) or a missing one ([OwnColor]). Arrive decides now for other active
// channels that the request has no decision for ([Late]), and keeps the remaining decisions.
func (r *Rules) Arrive(caller Caller, req Request, into []Decision) []Decision {
	mine := r.channelByService[caller.Service]
	if caller.Color == Neutral {
		mine = nil
	}
	for _, d := range req.Carried {
		d.Reason, d.From = Carried, d.Color
		if mine != nil && d.Channel == mine.Name {
			d = decideOwnColor(mine, caller.Color, d, true)
		}
		into = append(into, d)
	}
	for _, c := range r.activeChannels {
		if _, found := Find(req.Carried, c.Name); found {
			continue
		}
		d := c.decide(req)
		d.Reason = Late
		if c == mine {
			d = decideOwnColor(c, caller.Color, Decision{}, false)
		}
		into = append(into, d)
	}
	return into
}

func decideOwnColor(c *compiledChannel, color Color, carried Decision, found bool) Decision {
	d := Decision{Channel: c.Name, Color: color, From: color, Reason: OwnColor, Revision: c.Revision}
	if found {
		d.Revision = carried.Revision
		d.Reason = Carried
		if carried.Color != color {
			d.Reason = Arrived
		}
	}
	return d
}

// decide applies the channel's rules in this order: pass, entry rules, key, visitor, share.
func (c *compiledChannel) decide(req Request) Decision {
	d := Decision{Channel: c.Name, Revision: c.Revision, Reason: ByShare}
	d.Color = colorForHash(uint32(mixBits(uint64(req.Seed)^c.salt)>>32), c.Share)
	if req.Visitor != "" {
		d.Color, d.Reason = colorForHash(uint32(mixBits(hashString(req.Visitor)^c.keySalt)>>32), c.Share), ByVisitor
	}
	if c.needsAttributes && (req.Attributes != nil || len(c.entryRules) > 0) {
		if req.Attributes != nil {
			c.listDemand.Raise()
		}
		asked := req.conditionInput()
		color, reason, ignored := c.decideByAttributes(&asked)
		if d.Ignored = ignored; color != Neutral {
			d.Color, d.Reason = color, reason
		}
	}
	d.From = d.Color
	return d
}

// decideByAttributes decides by the attributes of the request. It returns Neutral if they do not decide it.
func (c *compiledChannel) decideByAttributes(asked *condition.Request) (color Color, reason Reason, ignored Ignored) {
	var seen condition.Values
	if len(c.passes.guests) > 0 {
		if text, ok := seen.Read(asked, c.passes.passAttribute); ok {
			if color, ignored = c.colorForPass(text, asked.Now); color != Neutral {
				return color, ByPass, 0
			}
		}
	}
	e, unknown := c.matchEntryRule(asked, &seen)
	ignored |= unknown
	if e != nil {
		return e.color, e.reason, ignored
	}
	if c.Key != "" {
		if v, ok := seen.Read(asked, c.key); ok && v != "" {
			color, reason = c.decideByKey(v, asked, &seen)
			return color, reason, ignored
		}
	}
	return Neutral, ByShare, ignored
}

// applyEmptyColorPolicy defines the result of a call if its decided colour is not live.
func applyEmptyColorPolicy(d Decision, ch *Channel, caller Caller, live Live) Decision {
	newer := d.Revision > ch.Revision // the deciding process had newer rules than this one
	isLive := func(c Color) bool { return live.Has(c) && (newer || ch.StageOf(c) >= Registered) }
	other := d.Color.Other()
	switch {
	case isLive(d.Color):
	case ch.WhenEmpty == Fail && caller.Converged && ch.StageOf(d.Color) >= Registered:
		d.Refused, d.Reason = true, Empty
	case isLive(other):
		d.Color, d.Reason = other, Corrected
	default: // no usable colour is visible: any instance
		d.Color, d.Reason = Neutral, Empty
	}
	return d
}

// colorForHash assigns the 2^32 points of the hash from the lower end to blue and from the upper end to
// green. So a growing share adds requests to its colour and never removes any.
func colorForHash(point uint32, share PerColor[int]) Color {
	if uint64(point)*uint64(share.Blue+share.Green) < uint64(share.Blue)<<32 {
		return Blue
	}
	return Green
}

// mixBits distributes 64 bits evenly (the finalizer of SplitMix64). It must never change, because
// processes of all versions must get the same result.
func mixBits(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// hashString returns the FNV-1a hash, with a final mix.
func hashString(s string) uint64 {
	h := uint64(14695981039346656037)
	for i := 0; i < len(s); i++ {
		h = (h ^ uint64(s[i])) * 1099511628211
	}
	return mixBits(h)
}
