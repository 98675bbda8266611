package condition

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/murmur3"
	"golang.org/x/mod/semver"
)

// Answer is the result of a condition for a request.
type Answer uint8

// The answers.
const (
	No Answer = iota
	Yes
	Unknown // the attribute is missing or has the wrong type
)

// String returns the answer's name.
func (a Answer) String() string { return [...]string{"no", "yes", "unknown", "unknown"}[a&3] }

func answer(yes bool) Answer {
	if yes {
		return Yes
	}
	return No
}

// leaf checks one value.
type leaf interface{ evaluate(value string) Answer }

// leaf compiles a condition on a value. It returns nil for other conditions. It returns an error
// if the condition is invalid or can never match.
func (c *Compiler) leaf(q *Condition) (leaf, error) {
	switch {
	case len(q.In) > 0:
		return newOneOf(q.In), nil
	case q.List != "":
		return inList{c.list(q.List)}, checkName(q.List)
	case q.Prefix != "":
		return hasPrefix(q.Prefix), nil
	case q.Glob != "":
		_, err := path.Match(q.Glob, "")
		return like(q.Glob), err
	case q.Match != "":
		return newPattern(q.Match)
	case q.Number != nil:
		return newNumber(q.Number)
	case q.Version != nil:
		return newVersion(q.Version)
	case len(q.Network) > 0:
		return newNetworks(q.Network)
	case len(q.Agent) > 0:
		return newAgents(q.Agent)
	case q.Percent != 0:
		below, err := basisPoints(q.Percent)
		return hashed{murmur3.StringSum32(c.Salt), below}, err
	case q.Thousandths != 0:
		return thousandths(q.Thousandths), within(q.Thousandths, 1000)
	case q.Chance != 0:
		_, err := basisPoints(q.Chance)
		return nil, err
	case q.Time != nil:
		_, err := q.Time.hours() // an unknown zone is no error: some machines lack zones, but all must accept the document
		return nil, err
	}
	return nil, nil
}

func within(n, most int) error {
	if n < 1 || n > most {
		return fmt.Errorf("%d is not in 1 to %d", n, most)
	}
	return nil
}

// Points is the number of positions on the scale to which values are hashed.
const Points = 10_000

// Point returns the position of a value on this scale: the 32-bit murmur3 hash of the value, with
// the hash of the salt as seed. It must never change, because processes of all versions must get
// the same result.
func Point(salt uint32, value string) uint32 { return murmur3.SeedStringSum32(salt, value) % Points }

// Salt returns the hash of a salt for [Point].
func Salt(text string) uint32 { return murmur3.StringSum32(text) }

func basisPoints(percent float64) (uint32, error) {
	exact := math.Round(percent * 100)
	if !(percent > 0 && percent <= 100) || math.Abs(percent*100-exact) > 1e-6 {
		return 0, fmt.Errorf("%v is not a percentage (above 0, at most 100, two decimals)", percent)
	}
	return uint32(exact), nil
}

type hashed struct{ salt, below uint32 }

func (h hashed) evaluate(v string) Answer {
	if v == "" {
		return Unknown
	}
	return answer(Point(h.salt, v) < h.below)
}

type thousandths int

func (n thousandths) evaluate(v string) Answer {
	if v == "" {
		return Unknown
	}
	for i := range len(v) {
		if v[i] < '0' || v[i] > '9' {
			return Unknown
		}
	}
	rest := 0
	for _, d := range v[max(0, len(v)-3):] { // the last three digits are the value mod 1000
		rest = rest*10 + int(d-'0')
	}
	return answer(rest < int(n))
}

// fewValues is the maximum number of values that are compared one by one.
const fewValues = 8

type oneOf []string

func (o oneOf) evaluate(v string) Answer { return answer(slices.Contains(o, v)) }

type inSet map[string]struct{}

func (s inSet) evaluate(v string) Answer {
	_, ok := s[v]
	return answer(ok)
}

func newOneOf(values []string) leaf {
	if len(values) <= fewValues {
		return oneOf(values)
	}
	s := make(inSet, len(values))
	for _, v := range values {
		s[v] = struct{}{}
	}
	return s
}

type inList struct{ list *List }

func (l inList) evaluate(v string) Answer {
	if l.list == nil {
		return Unknown
	}
	return answer(l.list.Has(v))
}

type hasPrefix string

func (p hasPrefix) evaluate(v string) Answer { return answer(strings.HasPrefix(v, string(p))) }

type like string

func (p like) evaluate(v string) Answer {
	ok, _ := path.Match(string(p), v)
	return answer(ok)
}

type pattern struct{ *regexp.Regexp }

func (p pattern) evaluate(v string) Answer { return answer(p.MatchString(v)) }

func newPattern(text string) (leaf, error) {
	re, err := regexp.Compile(text)
	if err != nil {
		return nil, fmt.Errorf("%w (only RE2: no look-around, no back-references)", err)
	}
	return pattern{re}, nil
}

// number matches from ≤ value < below.
type number struct{ from, below float64 }

func (n number) evaluate(v string) Answer {
	if !isNumber(v) { // ParseFloat would allocate an error
		return Unknown
	}
	f, _ := strconv.ParseFloat(v, 64)
	return answer(n.from <= f && f < n.below)
}

// isNumber reports whether v consists of digits, with an optional minus sign and at most one
// decimal point.
func isNumber(v string) bool {
	v = strings.TrimPrefix(v, "-")
	digits, points := 0, 0
	for i := range len(v) {
		switch {
		case v[i] >= '0' && v[i] <= '9':
			digits++
		case v[i] == '.':
			points++
		default:
			return false
		}
	}
	return digits > 0 && digits <= 64 && points <= 1
}

var errEmptyRange = errors.New("no value is in it: want from, below or both, and from the lesser")

func newNumber(b *Between) (leaf, error) {
	n := number{math.Inf(-1), math.Inf(1)}
	for _, end := range []struct {
		text string
		into *float64
	}{{b.From, &n.from}, {b.Below, &n.below}} {
		if end.text == "" {
			continue
		}
		if !isNumber(end.text) {
			return nil, fmt.Errorf("%q is not a number", end.text)
		}
		*end.into, _ = strconv.ParseFloat(end.text, 64)
	}
	if *b == (Between{}) || n.from >= n.below {
		return nil, errEmptyRange
	}
	return n, nil
}

// version matches from ≤ value < below. The limits have the form of package semver; "" means no
// limit.
type version struct{ from, below string }

func (n version) evaluate(v string) Answer {
	if v != "" && v[0] != 'v' {
		v, _, _ = strings.Cut(v, "+") // build metadata does not affect the order
		v = "v" + v                   // stays on the stack up to 32 bytes
	}
	if !semver.IsValid(v) {
		return Unknown
	}
	return answer((n.from == "" || semver.Compare(v, n.from) >= 0) && (n.below == "" || semver.Compare(v, n.below) < 0))
}

func newVersion(b *Between) (leaf, error) {
	n := version{b.From, b.Below}
	for _, end := range []*string{&n.from, &n.below} {
		if *end == "" {
			continue
		}
		if !strings.HasPrefix(*end, "v") {
			*end = "v" + *end
		}
		if !semver.IsValid(*end) {
			return nil, fmt.Errorf("%q is not a version, as 2.3.0", strings.TrimPrefix(*end, "v"))
		}
	}
	if *b == (Between{}) || n.from != "" && n.below != "" && semver.Compare(n.from, n.below) >= 0 {
		return nil, errEmptyRange
	}
	return n, nil
}

type networks []netip.Prefix

func (n networks) evaluate(v string) Answer {
	addr, err := netip.ParseAddr(v)
	if err != nil {
		return Unknown
	}
	addr = addr.Unmap().WithZone("")
	return answer(slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(addr) }))
}

func newNetworks(texts []string) (leaf, error) {
	var all networks
	for _, text := range texts {
		p, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, err
		}
		if p != p.Masked() {
			return nil, fmt.Errorf("%s has bits beyond its length: want %s", p, p.Masked())
		}
		all = append(all, p)
	}
	return all, nil
}
