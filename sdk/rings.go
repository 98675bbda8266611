package sdk

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

// Ring is a group of a channel's tenants. The channel's Key identifies the tenant of a request.
// Rings open one after the other as the share of the colour with the new code grows: at a share
// of 20 %, a ring with UpTo 20 has all its tenants on the new code, and the next ring has none. A
// tenant stays in the same ring, and at the same position in it, for the whole release.
type Ring struct {
	Name    string `yaml:"name" json:"name"`
	Comment string `yaml:"comment,omitempty" json:"comment,omitempty"`
	UpTo    int    `yaml:"upTo" json:"upTo" input:"percent"` // percent; 100 for the last ring
	// In and List name the tenants. A ring without both contains all tenants that are in no other
	// ring.
	In   []string `yaml:"in,flow,omitempty" json:"in,omitempty"`
	List string   `yaml:"list,omitempty" json:"list,omitempty"`
}

// listsTenants reports whether the ring names its tenants.
func (r *Ring) listsTenants() bool { return len(r.In) > 0 || r.List != "" }

// memberConditions returns the conditions for the ring's tenants. A tenant meets at least one of them.
func (r *Ring) memberConditions(key string) (each []condition.Condition) {
	if len(r.In) > 0 {
		each = append(each, condition.Condition{Attribute: key, In: r.In})
	}
	if r.List != "" {
		each = append(each, condition.Condition{Attribute: key, List: r.List})
	}
	return each
}

// Zero keeps the share of a colour at 0 until an operator removes it.
type Zero struct {
	Color Color     `yaml:"color" json:"color"`
	By    string    `yaml:"by" json:"by"`
	At    time.Time `yaml:"at" json:"at"`
	Why   string    `yaml:"why,omitempty" json:"why,omitempty"`
}

// String returns a readable description.
func (z *Zero) String() string { return z.Message().String() }

// Message returns the text of [Zero.String] in the form that the panel translates.
func (z *Zero) Message() message.Message {
	return textZeroWithReason.New(message.Color(z.Color), z.At.Format(time.RFC3339), strings.TrimSuffix(z.By+": "+z.Why, ": "))
}

// Gray returns the colour that gets the new code first: the one that is not stable, or blue if
// none is stable.
func (c *Channel) Gray() Color {
	if c.Release.Stable == Neutral {
		return Blue
	}
	return c.Release.Stable.Other()
}

// ringReasonPrefix begins the reason of a decision by a ring.
const ringReasonPrefix = "ring:"

// compiledRing is a compiled [Ring].
type compiledRing struct {
	rangeStart, rangeWidth uint64 // position on a line of 2^32 points
	listsTenants           bool
	memberMatcher          condition.Test
	reason                 Reason
}

// compiledTenantRings are the rings of a channel; catchAllRingsWidth is the total width of the rings that name no tenants.
type compiledTenantRings struct {
	all                []compiledRing
	catchAllRingsWidth uint64
}

func (c *compiledChannel) compileRings(compiler *condition.Compiler) error {
	from := uint64(0)
	for i := range c.Rings {
		r := &c.Rings[i]
		to := uint64(r.UpTo) << 32 / 100
		made := compiledRing{rangeStart: from, rangeWidth: to - from, listsTenants: r.listsTenants(), reason: Reason(ringReasonPrefix + r.Name)}
		if made.listsTenants {
			var err error
			if made.memberMatcher, err = compiler.Compile([]condition.Condition{{Any: r.memberConditions(c.Key)}}); err != nil {
				return &FieldError{Field: fmt.Sprintf("rings[%d]", i), Err: err}
			}
		}
		if !made.listsTenants {
			c.rings.catchAllRingsWidth += made.rangeWidth
		}
		c.rings.all = append(c.rings.all, made)
		from = to
	}
	return nil
}

// locateTenant returns the ring of a tenant and the tenant's position on the line.
func (r *compiledTenantRings) locateTenant(hash uint32, asked *condition.Request, seen *condition.Values) (*compiledRing, uint32) {
	for i := range r.all {
		if one := &r.all[i]; one.listsTenants && one.memberMatcher.Ask(asked, seen) == condition.Yes {
			return one, uint32(one.rangeStart + uint64(hash)*one.rangeWidth>>32)
		}
	}
	at := uint64(hash) * r.catchAllRingsWidth >> 32
	for i := range r.all {
		one := &r.all[i]
		if one.listsTenants {
			continue
		}
		if at < one.rangeWidth {
			return one, uint32(one.rangeStart + at)
		}
		at -= one.rangeWidth
	}
	return &r.all[len(r.all)-1], ^uint32(0) // valid rules end with a ring that names no tenants
}

// decideByKey decides by the value of the channel's key attribute.
func (c *compiledChannel) decideByKey(value string, asked *condition.Request, seen *condition.Values) (Color, Reason) {
	point := uint32(mixBits(hashString(value)^c.keySalt) >> 32)
	if len(c.rings.all) == 0 {
		return colorForHash(point, c.Share), ByKey
	}
	one, point := c.rings.locateTenant(point, asked, seen)
	if c.Gray() == Green { // green grows from the upper end of the line
		point = ^point
	}
	return colorForHash(point, c.Share), one.reason
}

// explainRings returns for each ring whether the request's tenant is in it.
func (c *compiledChannel) explainRings(asked *condition.Request) (views []EntryView) {
	var seen condition.Values
	value, ok := "", false
	if len(c.rings.all) > 0 {
		value, ok = seen.Read(asked, c.key)
	}
	for i := range c.rings.all {
		r := &c.rings.all[i]
		v := EntryView{Rule: string(r.reason), Color: c.Gray(), Answer: condition.Unknown.String()}
		if ok && value != "" {
			_, reason := c.decideByKey(value, asked, &seen)
			v.Answer = map[bool]string{true: "yes", false: "no"}[reason == r.reason]
		}
		if r.listsTenants {
			v.Lines = r.memberMatcher.Explain(asked)
		}
		views = append(views, v)
	}
	return views
}

var ringNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

func (c *Channel) validateRings(v *validator) {
	v.check(len(c.Rings) == 0 || c.Key != "", "key", textRingKey)
	last, names, tenants := 0, map[string]bool{}, map[string]string{}
	for i := range c.Rings {
		r, field := &c.Rings[i], fmt.Sprintf("rings[%d]", i)
		v.check(ringNamePattern.MatchString(r.Name), field+".name", textBadRuleName, r.Name, value.FlawOf(r.Name, ringNamePattern))
		v.check(!names[r.Name], field+".name", textDuplicateName, r.Name)
		names[r.Name] = true
		v.check(r.UpTo > last && r.UpTo <= 100, field+".upTo", textRingOrder, r.UpTo, last)
		last = r.UpTo
		for j, tenant := range r.In {
			in := tenants[tenant]
			v.check(in == "", fmt.Sprintf("%s.in[%d]", field, j), textRingTenant, tenant, in)
			tenants[tenant] = r.Name
		}
		if r.List != "" {
			q := condition.Condition{Attribute: c.Key, List: r.List}
			q.Validate(func(_ string, err error) { v.check(false, field+".list", textCause, err) })
			in := tenants["\n"+r.List]
			v.check(in == "", field+".list", textRingList, r.List, in)
			tenants["\n"+r.List] = r.Name
		}
		if i == len(c.Rings)-1 {
			v.check(r.UpTo == 100, field+".upTo", textRingEnd, r.UpTo)
			v.check(!r.listsTenants(), field, textRingRest)
		}
	}
}

func (c *Channel) validateZero(v *validator) {
	if c.Zero == nil {
		return
	}
	v.check(c.Zero.Color != Neutral, "zero.color", textWantColor)
	v.check(c.Zero.By != "", "zero.by", textZeroAuthor)
	share := c.Share.Of(c.Zero.Color)
	v.check(share == 0 || c.Zero.Color == Neutral, "share."+c.Zero.Color.String(), textZeroShare, share, c.Zero)
}
