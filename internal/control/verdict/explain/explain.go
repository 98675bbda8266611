// Package explain is the fourth stage of the verdict: it looks for other causes of a signal than a fault of the code.
//
// A few hosts or users may have all bad requests, also in a service that the signal's service calls. Or the plan or
// an operator has declared the difference. Or it comes from a bystander, or from callers that cancel their calls to
// code without a change.
package explain

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
)

// Explainer explains the signals of one verdict.
type Explainer struct {
	Fleet  *aggregate.Fleet
	Series map[string][]*compare.Series
	// Settings are those of the plan; nil: the defaults.
	Settings *plan.Health
	// Accepted has the names of the differences that an operator has accepted.
	Accepted []string
}

// outliers are hosts or users with more bad requests than the others. The zero value means that none stand out.
type outliers struct {
	service   string
	hosts     []string
	users     int
	bad       int64 // the requests that they explain
	isCertain bool  // false: chance may have put the bad requests there
	isPartial bool  // see [compare.Partial]
}

// Explain sets the cause, the consent and the origin of each signal. It may also lower the harm.
func (x *Explainer) Explain(all []compare.Signal) {
	for i := range all {
		x.explain(&all[i])
	}
	x.markBystanders(all)
	x.excuseCancellations(all)
}

func (x *Explainer) explain(s *compare.Signal) {
	s.Cause, s.Origin = compare.Code, compare.Release
	switch o := x.findOutliers(s); {
	case o.isCertain && o.users > 0:
		s.Cause, s.Name, s.Users = compare.Local, "few users", o.users
	case o.isCertain:
		s.Cause, s.Name, s.Hosts = compare.Local, o.service+" hosts", o.hosts
	case o.bad > 0:
		s.Cause = compare.Possible
	case o.isPartial:
		s.Cause = compare.Partial
	}
	s.Consent = x.consentTo(s)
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

func (x *Explainer) consentTo(s *compare.Signal) compare.Consent {
	isExpected := x.isExpected(s)
	needsTolerance := s.Measure == "" || s.Measure == compare.Duration // nothing else excuses proven failures and slowness
	switch {
	case isExpected && !needsTolerance:
		return compare.Intended
	case isExpected || slices.Contains(x.Accepted, s.Name):
		return compare.Accepted
	}
	return compare.Undeclared
}

// isExpected reports whether the plan declares a signal.
func (x *Explainer) isExpected(s *compare.Signal) bool {
	switch {
	case x.Settings == nil:
		return false
	case slices.Contains(x.Settings.Expect, s.Name):
		return true
	case s.IsLeaving():
		return x.Settings.ExpectsLeaving(s.Service, x.Fleet.Service(s.Service).Callees)
	}
	return slices.ContainsFunc(x.Settings.Expect, func(name string) bool { return x.covers(name, s) })
}

// covers reports whether a name in the plan declares a signal that has another name. A declared answer also covers the
// sum of the service's operations, and the callers that pass it on.
func (x *Explainer) covers(name string, s *compare.Signal) bool {
	switch service, _, _ := strings.Cut(name, " "); {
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
