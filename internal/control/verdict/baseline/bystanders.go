package baseline

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Without returns the sample without the levels of some services.
func (s Sample) Without(services ...string) Sample {
	return slices.DeleteFunc(slices.Clone(s), func(l Level) bool { return slices.Contains(services, l.Service) })
}

// Only returns the levels of some services, and that of whole requests.
func (s Sample) Only(services ...string) Sample {
	return slices.DeleteFunc(slices.Clone(s), func(l Level) bool { return l.Subject != wholeRequests && !slices.Contains(services, l.Service) })
}

// WithCallsTo returns a sample that has a level for the calls to each of some services. It assumes that a service
// without one has worked: a service that is too quiet for a baseline can still harm its caller.
func (s Sample) WithCallsTo(services []string) Sample {
	s = slices.Clip(s)
	for _, service := range services {
		if subject := (Subject{service, attempts}); s.index(subject) < 0 {
			s = append(s, Level{Subject: subject, Ended: enoughRequests})
		}
	}
	return s
}

// CompareService is like [Counts.Compare] for one service. Failures at the entry count only if the service has no
// process, because any other service may cause them.
func (c Counts) CompareService(service string, color sdk.Color, with Sample, settings *plan.Health) *Harm {
	if with = with.Only(service); c.reporting[service] {
		with = with.Without(wholeRequests.Service)
	}
	return c.Compare(color, with, settings)
}

// CallersPassingOn returns the services whose harm on a colour comes from their calls to one of the callees. The
// name "" stands for whole requests.
func (c Counts) CallersPassingOn(callees []string, color sdk.Color, with Sample, settings *plan.Health) (callers []string) {
	with = with.WithCallsTo(callees)
	for _, callee := range callees {
		cause := c.CompareService(callee, color, with, settings)
		if cause == nil || cause.Usual.Of != requests && cause.Usual.Of != attempts {
			continue
		}
		if whole := c.Served(with.Of(wholeRequests), cause.Since, settings, color); stats.AccountsFor(cause.Bad, whole.Unserved().Bad) {
			callers = append(callers, wholeRequests.Service)
		}
		for _, caller := range c.calls.Callers(callee) {
			effect := c.CompareService(caller, color, with, settings)
			if effect != nil && !effect.IsUndone() && stats.AccountsFor(cause.Bad, effect.Bad) {
				callers = append(callers, caller)
			}
		}
	}
	return callers
}

// Without returns the sums without some services. Their failed calls no longer count as failures of their callers.
func (s Sums) Without(services []string, c Counts) Sums {
	levels := s.Levels.Without(services...)
	for _, service := range services {
		failed, callers := s.Levels.Of(Subject{service, attempts}).Failed, c.calls.Callers(service)
		for i := range levels {
			if l := &levels[i]; slices.Contains(callers, l.Service) {
				l.Failed = max(0, l.Failed-failed)
			}
		}
	}
	return Sums{levels, s.Until}
}
