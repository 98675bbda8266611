package condition

import (
	"time"
)

// Compiler compiles the conditions of one document. The conditions share the attributes of a
// request, so each attribute is read only once.
type Compiler struct {
	// Salt is hashed with values to select percentages. Equal salts select the same values;
	// different salts select independently.
	Salt string
	// Lists returns the list with the name, or nil if it does not exist.
	Lists func(name string) *List

	slotByAttribute map[string]int
}

func (c *Compiler) list(name string) *List {
	if c.Lists == nil {
		return nil
	}
	return c.Lists(name)
}

// cacheSlot returns the index at which the value of an attribute is cached, or -1 if the cache is
// full.
func (c *Compiler) cacheSlot(attribute string) int {
	if i, ok := c.slotByAttribute[attribute]; ok {
		return i
	}
	if len(c.slotByAttribute) == maxCachedAttributes {
		return -1
	}
	if c.slotByAttribute == nil {
		c.slotByAttribute = map[string]int{}
	}
	c.slotByAttribute[attribute] = len(c.slotByAttribute)
	return len(c.slotByAttribute) - 1
}

// Attribute returns a handle to read an attribute. It shares the cached value with conditions.
func (c *Compiler) Attribute(name string) Attribute { return Attribute{name, c.cacheSlot(name)} }

// Attribute is a handle to read an attribute of a request; see [Compiler.Attribute].
type Attribute struct {
	name       string
	cacheIndex int
}

// maxCachedAttributes is the number of cached attributes per request. Further attributes are read each time.
const maxCachedAttributes = 12

// Request provides the data of a request that conditions check.
type Request struct {
	// Attributes returns the attribute with the name; nil: the request has none.
	Attributes func(name string) (value string, ok bool)
	Seed       uint32           // for conditions with a chance
	Now        func() time.Time // for conditions with a time; nil: the time is unknown
}

// Values caches the attributes that the conditions of one [Compiler] have read from one request.
// Start with the zero value. Values is not part of Request, so that a Request can stay on the
// stack.
type Values struct {
	slots [maxCachedAttributes]attributeSlot
}

type attributeSlot struct {
	value string
	state uint8 // one of the constants below
}

const (
	slotUnread = iota
	slotFound
	slotMissing
)

// Read returns an attribute of the request and caches it.
func (v *Values) Read(r *Request, a Attribute) (string, bool) {
	if a.cacheIndex >= 0 && v.slots[a.cacheIndex].state != slotUnread {
		return v.slots[a.cacheIndex].value, v.slots[a.cacheIndex].state == slotFound
	}
	if r.Attributes == nil {
		return "", false
	}
	value, ok := r.Attributes(a.name)
	if a.cacheIndex >= 0 {
		s := attributeSlot{value, slotMissing}
		if ok {
			s.state = slotFound
		}
		v.slots[a.cacheIndex] = s
	}
	return value, ok
}

type testKind uint8

const (
	kindLeaf testKind = iota
	kindAll
	kindAny
	kindNot
	kindChance
	kindTime
)

// Test is a compiled condition, or several conditions that must all match. It is immutable.
type Test struct {
	kind          testKind
	attribute     Attribute
	leaf          leaf
	children      []Test
	listExpiresAt time.Time // expiry of the list that the test uses; zero: never
	chance        percentLeaf
	timeWindow    *compiledWindow
	text          string // for display
}

// Compile compiles conditions that must all match. The conditions must be valid.
func (c *Compiler) Compile(when []Condition) (Test, error) {
	if len(when) == 1 {
		return c.compile(&when[0])
	}
	return c.compileGroup(kindAll, "all of", when)
}

func (c *Compiler) compileGroup(k testKind, text string, of []Condition) (Test, error) {
	t := Test{kind: k, text: text, children: make([]Test, len(of))}
	for i := range of {
		var err error
		if t.children[i], err = c.compile(&of[i]); err != nil {
			return t, err
		}
	}
	return t, nil
}

func (c *Compiler) compile(q *Condition) (Test, error) {
	switch {
	case len(q.All) > 0:
		return c.compileGroup(kindAll, "all of", q.All)
	case len(q.Any) > 0:
		return c.compileGroup(kindAny, "any of", q.Any)
	case q.Not != nil:
		return c.compileGroup(kindNot, "not", []Condition{*q.Not})
	}
	t := Test{text: q.String()}
	var err error
	switch {
	case q.Chance != 0:
		t.kind, t.chance.salt = kindChance, salt(c.Salt)
		t.chance.upperBound, err = basisPoints(q.Chance)
	case q.Time != nil:
		t.kind = kindTime
		t.timeWindow, err = q.Time.compile()
	default:
		t.attribute = c.Attribute(q.Attribute)
		t.leaf, err = c.compileLeaf(q)
		if in, ok := t.leaf.(listLeaf); ok && in.list != nil {
			t.listExpiresAt = in.list.Expires
		}
	}
	return t, err
}

// Ask evaluates the test for a request. It does not allocate, except for a value that is not an
// IP address although the condition needs one, and for a version of more than 31 characters.
func (t *Test) Ask(r *Request, v *Values) Answer {
	switch t.kind {
	case kindAll, kindAny:
		return t.evaluateChildren(r, v)
	case kindNot:
		switch t.children[0].Ask(r, v) {
		case Yes:
			return No
		case No:
			return Yes
		}
		return Unknown
	case kindChance:
		return answerOf(t.chance.hashPosition(r.Seed) < t.chance.upperBound)
	case kindTime:
		if r.Now == nil {
			return Unknown
		}
		return t.timeWindow.contains(r.Now())
	}
	value, ok := v.Read(r, t.attribute)
	if !ok || t.usesExpiredList(r) {
		return Unknown
	}
	return t.leaf.evaluate(value)
}

// usesExpiredList reports whether the test uses an expired list, which counts as missing. If the time is
// unknown, a list with an expiry counts as expired.
func (t *Test) usesExpiredList(r *Request) bool {
	return !t.listExpiresAt.IsZero() && (r.Now == nil || !r.Now().Before(t.listExpiresAt))
}

// evaluateChildren stops at the first decisive answer: no for all, yes for any.
func (t *Test) evaluateChildren(r *Request, v *Values) Answer {
	decides, result := No, Yes
	if t.kind == kindAny {
		decides, result = Yes, No
	}
	for i := range t.children {
		switch t.children[i].Ask(r, v) {
		case decides:
			return decides
		case Unknown:
			result = Unknown
		}
	}
	return result
}

// hashPosition returns the position of a request on the scale of percentages.
func (h percentLeaf) hashPosition(seed uint32) uint32 {
	x := uint64(seed)<<32 | uint64(h.salt) // the finalizer of SplitMix64
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return uint32((x ^ x>>31) >> 32 * points >> 32)
}

// Line is the result of one condition, for display.
type Line struct {
	Depth     int    `json:"depth"`
	Text      string `json:"text"`
	Attribute string `json:"attribute,omitempty"`
	Value     string `json:"value,omitempty"` // value of the request
	Found     bool   `json:"found"`
	Answer    string `json:"answer"`
}

// Explain evaluates every condition of the test for a request, even if an earlier condition has
// decided the result.
func (t *Test) Explain(r *Request) []Line { return t.explain(r, &Values{}, 0, nil) }

func (t *Test) explain(r *Request, v *Values, depth int, into []Line) []Line {
	l := Line{Depth: depth, Text: t.text, Attribute: t.attribute.name, Answer: t.Ask(r, v).String()}
	if t.usesExpiredList(r) {
		l.Text += ", which expired at " + t.listExpiresAt.Format(time.RFC3339)
	}
	if l.Attribute != "" {
		l.Value, l.Found = v.Read(r, t.attribute)
	}
	into = append(into, l)
	for i := range t.children {
		into = t.children[i].explain(r, v, depth+1, into)
	}
	return into
}
