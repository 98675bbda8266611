// Package explain is the fourth stage of the verdict: it looks for other causes of a signal than a fault of the code.
//
// A few hosts or users may have all bad requests, also in a service that the signal's service calls. Or the plan or
// an operator has declared the difference. Or it comes from a bystander.
package explain

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/gate/internal/aggregate"
	"github.com/bluegreen-go/bluegreen/control/gate/internal/compare"
)

// Cause says how far hosts or users explain a signal. The values are bits, so that a rule can name several.
type Cause int

// The causes.
const (
	// Code means that no other cause is known.
	Code Cause = 1 << iota
	// Partial means that a called service has sick hosts, but the caller fails more than they explain.
	Partial
	// Possible means that a few hosts or users stand out, which may be chance.
	Possible
	// Local means that the new code is not worse without a few hosts or users.
	Local
)

// Consent says whether a difference is declared. The values are bits.
type Consent int

// The kinds of consent.
const (
	// Undeclared means that neither the plan nor an operator knows the difference.
	Undeclared Consent = 1 << iota
	// Accepted holds until the code is proven worse.
	Accepted
	// Intended holds even then.
	Intended
)

// Explained is a signal with its explanation. With a [Local] cause, the name is that of the cause, so that one decision
// covers all of its effects.
type Explained struct {
	compare.Signal
	Cause   Cause
	Consent Consent
	Origin  Origin
	Hosts   []string // of a local cause, sorted
	Users   int      // of a local cause
}

// Explainer explains the signals of one verdict.
type Explainer struct {
	Fleet  *aggregate.Fleet
	Series map[string][]*compare.Series
	// The names of the differences that the plan expects, and of those that an operator has accepted.
	Expected, Accepted []string
}

// outliers are hosts or users with more bad requests than the others. The zero value means that none stand out.
type outliers struct {
	service   string
	hosts     []string
	users     int
	bad       int64 // the requests that they explain
	isCertain bool  // false: chance may have put the bad requests there
	isPartial bool  // see [Partial]
}

// Explain returns a signal with its explanation.
func (x *Explainer) Explain(s compare.Signal) Explained {
	e := Explained{Signal: s, Cause: Code, Origin: Release}
	switch o := x.findOutliers(&s); {
	case o.isCertain && o.users > 0:
		e.Cause, e.Name, e.Users = Local, "few users", o.users
	case o.isCertain:
		e.Cause, e.Name, e.Hosts = Local, o.service+" hosts", o.hosts
	case o.bad > 0:
		e.Cause = Possible
	case o.isPartial:
		e.Cause = Partial
	}
	e.Consent = x.consentTo(&e.Signal)
	return e
}

func (x *Explainer) findOutliers(s *compare.Signal) outliers {
	switch {
	case s.Level == compare.Weak:
	case s.Series != nil:
		return x.inSeries(s.Series)
	case s.Totals != nil:
		return x.inTotals(s.Totals, s.Result == "")
	case s.Durations != nil:
		return x.inDurations(s.Durations)
	}
	return outliers{}
}

func (x *Explainer) consentTo(s *compare.Signal) Consent {
	isExpected := slices.ContainsFunc(x.Expected, func(name string) bool { return x.covers(name, s) })
	needsTolerance := s.Measure == "" || s.Measure == compare.Duration // nothing else excuses proven failures and slowness
	switch {
	case isExpected && !needsTolerance:
		return Intended
	case isExpected || slices.Contains(x.Accepted, s.Name):
		return Accepted
	}
	return Undeclared
}

// covers reports whether a name in the plan declares a signal. A declared answer also covers the sum of the service's
// operations, and the callers that pass it on.
func (x *Explainer) covers(name string, s *compare.Signal) bool {
	switch service, _, _ := strings.Cut(name, " "); {
	case name == s.Name:
		return true
	case name == s.Service+" "+s.Operation+" "+s.Subject():
		return true
	case s.Result == "" || !strings.HasSuffix(name, " "+s.Subject()):
		return false
	case service == s.Service && s.Operation == "":
		return true
	default:
		return s.Measure == compare.Answer && x.Fleet.Calls(s.Service, service)
	}
}
