package condition

import (
	"math"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/murmur3"
	"golang.org/x/mod/semver"

	"github.com/bluegreen-go/bluegreen/internal/message"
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

func answerOf(yes bool) Answer {
	if yes {
		return Yes
	}
	return No
}

// leaf checks one value.
type leaf interface{ evaluate(value string) Answer }

// compileLeaf compiles a condition on a value. It returns nil for other conditions. It returns an error
// if the condition is invalid or can never match.
func (c *Compiler) compileLeaf(q *Condition) (leaf, error) {
	switch {
	case len(q.In) > 0:
		return newValuesLeaf(q.In), nil
	case q.List != "":
		return listLeaf{c.list(q.List)}, checkName(q.List)
	case q.Prefix != "":
		return prefixLeaf(q.Prefix), nil
	case q.Glob != "":
		_, err := path.Match(q.Glob, "")
		return globLeaf(q.Glob), err
	case q.Match != "":
		return newRegexpLeaf(q.Match)
	case q.Number != nil:
		return newNumberRange(q.Number)
	case q.Version != nil:
		return newVersionRange(q.Version)
	case len(q.Network) > 0:
		return newNetworksLeaf(q.Network)
	case len(q.Agent) > 0:
		return newAgentClasses(q.Agent)
	case q.Percent != 0:
		below, err := basisPoints(q.Percent)
		return percentLeaf{murmur3.StringSum32(c.Salt), below}, err
	case q.Thousandths != 0:
		return thousandthsLeaf(q.Thousandths), checkRange(q.Thousandths, 1000)
	case q.Chance != 0:
		_, err := basisPoints(q.Chance)
		return nil, err
	case q.Time != nil:
		_, err := q.Time.compile() // an unknown zone is no error: some machines lack zones, but all must accept the document
		return nil, err
	}
	return nil, nil
}

func checkRange(n, most int) error {
	if n < 1 || n > most {
		return textOutOfRange.NewError(n, 1, most)
	}
	return nil
}

// points is the number of positions on the scale to which values are hashed.
const points = 10_000

// point returns the position of a value on this scale: the 32-bit murmur3 hash of the value, with
// the hash of the salt as seed. It must never change, because processes of all versions must get
// the same result.
func point(salt uint32, value string) uint32 { return murmur3.SeedStringSum32(salt, value) % points }

// salt returns the hash of a salt for [point].
func salt(text string) uint32 { return murmur3.StringSum32(text) }

func basisPoints(percent float64) (uint32, error) {
	exact := math.Round(percent * 100)
	if !(percent > 0 && percent <= 100) || math.Abs(percent*100-exact) > 1e-6 {
		return 0, textBadPercentage.NewError(percent)
	}
	return uint32(exact), nil
}

type percentLeaf struct{ salt, upperBound uint32 }

func (h percentLeaf) evaluate(v string) Answer {
	if v == "" {
		return Unknown
	}
	return answerOf(point(h.salt, v) < h.upperBound)
}

type thousandthsLeaf int

func (n thousandthsLeaf) evaluate(v string) Answer {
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
	return answerOf(rest < int(n))
}

// maxLinearSearch is the maximum number of values that are compared one by one.
const maxLinearSearch = 8

type valueSliceLeaf []string

func (o valueSliceLeaf) evaluate(v string) Answer { return answerOf(slices.Contains(o, v)) }

type valueSetLeaf map[string]struct{}

func (s valueSetLeaf) evaluate(v string) Answer {
	_, ok := s[v]
	return answerOf(ok)
}

func newValuesLeaf(values []string) leaf {
	if len(values) <= maxLinearSearch {
		return valueSliceLeaf(values)
	}
	s := make(valueSetLeaf, len(values))
	for _, v := range values {
		s[v] = struct{}{}
	}
	return s
}

type listLeaf struct{ list *List }

func (l listLeaf) evaluate(v string) Answer {
	if l.list == nil {
		return Unknown
	}
	return answerOf(l.list.Has(v))
}

type prefixLeaf string

func (p prefixLeaf) evaluate(v string) Answer { return answerOf(strings.HasPrefix(v, string(p))) }

type globLeaf string

func (p globLeaf) evaluate(v string) Answer {
	ok, _ := path.Match(string(p), v)
	return answerOf(ok)
}

type regexpLeaf struct{ *regexp.Regexp }

func (p regexpLeaf) evaluate(v string) Answer { return answerOf(p.MatchString(v)) }

func newRegexpLeaf(text string) (leaf, error) {
	re, err := regexp.Compile(text)
	if err != nil {
		return nil, textBadRegexp.NewError(err)
	}
	return regexpLeaf{re}, nil
}

// numberRange matches from ≤ value < below.
type numberRange struct{ lowerBound, upperBound float64 }

func (n numberRange) evaluate(v string) Answer {
	if !isNumber(v) { // ParseFloat would allocate an error
		return Unknown
	}
	f, _ := strconv.ParseFloat(v, 64)
	return answerOf(n.lowerBound <= f && f < n.upperBound)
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

var errEmptyRange = message.DeclareError("rules.empty-range", "the range is empty: set 'from', 'below' or both; 'from' must be less than 'below'")

func newNumberRange(b *Between) (leaf, error) {
	n := numberRange{math.Inf(-1), math.Inf(1)}
	for _, end := range []struct {
		text string
		into *float64
	}{{b.From, &n.lowerBound}, {b.Below, &n.upperBound}} {
		if end.text == "" {
			continue
		}
		if !isNumber(end.text) {
			return nil, textNotNumber.NewError(end.text)
		}
		*end.into, _ = strconv.ParseFloat(end.text, 64)
	}
	if *b == (Between{}) || n.lowerBound >= n.upperBound {
		return nil, errEmptyRange
	}
	return n, nil
}

// versionRange matches from ≤ value < below. The limits have the form of package semver; "" means no
// limit.
type versionRange struct{ lowerBound, upperBound string }

func (n versionRange) evaluate(v string) Answer {
	if v != "" && v[0] != 'v' {
		v, _, _ = strings.Cut(v, "+") // build metadata does not affect the order
		v = "v" + v                   // stays on the stack up to 32 bytes
	}
	if !semver.IsValid(v) {
		return Unknown
	}
	return answerOf((n.lowerBound == "" || semver.Compare(v, n.lowerBound) >= 0) && (n.upperBound == "" || semver.Compare(v, n.upperBound) < 0))
}

func newVersionRange(b *Between) (leaf, error) {
	n := versionRange{b.From, b.Below}
	for _, end := range []*string{&n.lowerBound, &n.upperBound} {
		if *end == "" {
			continue
		}
		if !strings.HasPrefix(*end, "v") {
			*end = "v" + *end
		}
		if !semver.IsValid(*end) {
			return nil, textNotVersion.NewError(strings.TrimPrefix(*end, "v"))
		}
	}
	if *b == (Between{}) || n.lowerBound != "" && n.upperBound != "" && semver.Compare(n.lowerBound, n.upperBound) >= 0 {
		return nil, errEmptyRange
	}
	return n, nil
}

type networksLeaf []netip.Prefix

func (n networksLeaf) evaluate(v string) Answer {
	addr, err := netip.ParseAddr(v)
	if err != nil {
		return Unknown
	}
	addr = addr.Unmap().WithZone("")
	return answerOf(slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(addr) }))
}

func newNetworksLeaf(texts []string) (leaf, error) {
	var all networksLeaf
	for _, text := range texts {
		p, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, err
		}
		if p != p.Masked() {
			return nil, textBadNetwork.NewError(p, p.Masked())
		}
		all = append(all, p)
	}
	return all, nil
}
