package verdict

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// addService adds the verdict on one service of the channel.
func (h *Health) addService(s *aggregate.Service, tests *compare.Result) {
	evidence := evidenceOf(s, tests)
	h.Services[s.Name] = h.stateOfService(s.Name, evidence, tests)
	switch {
	case s.IsOnBothColors && !s.IsCounted():
		h.Uncounted = append(h.Uncounted, s.Name)
	case evidence != Healthy && !slices.Contains(h.Unchanged, s.Name) && !h.IsUntried(s.Name):
		h.Unproven = append(h.Unproven, s.Name)
	}
	if s.IsExternal {
		h.External = append(h.External, s.Name)
	}
}

// evidenceOf returns the state that the requests of a service allow if it has no finding.
func evidenceOf(s *aggregate.Service, tests *compare.Result) State {
	switch requests := tests.TestedRequests(s.Name); {
	case !s.IsOnBothColors:
		return evidenceWithoutOldCode(s)
	case requests == 0 || !s.IsCounted():
		return NoEvidence
	case tests.MajorSubjects(s.Name).AreCleared():
		return Healthy
	}
	return Undecided
}

// evidenceWithoutOldCode is like [evidenceOf] for a service that the release adds or removes. Each failure takes as many
// further requests as a service without failures needs.
func evidenceWithoutOldCode(s *aggregate.Service) State {
	all, _ := s.AllCalls.Failures()
	for _, o := range s.Operations {
		if is, _ := o.Failures(); o.IsBackground() {
			all = all.Plus(is)
		}
	}
	switch {
	case all.Total == 0:
		return NoEvidence
	case float64(all.Total) >= float64(1+all.Bad)*stats.RequestsToClear():
		return Healthy
	}
	return Undecided
}

func (h *Health) stateOfService(service string, evidence State, tests *compare.Result) State {
	// The findings leave out the lesser faults of other services.
	isOutranked := func(s compare.Signal) bool {
		isNoted := func(f Finding) bool { return f.Name == s.Name }
		return len(h.Findings) > 0 && s.Service == service && s.Level != compare.Weak && !slices.ContainsFunc(h.Notes, isNoted)
	}
	switch i := slices.IndexFunc(h.Findings, func(f Finding) bool { return f.Service == service && !f.isUntriedService() }); {
	case i >= 0:
		return h.Findings[i].State
	case evidence != Healthy:
		return evidence
	case slices.ContainsFunc(tests.Signals, isOutranked),
		slices.ContainsFunc(h.Operations, func(o Operation) bool { return o.Service == service && h.isInDoubt(o) }):
		return Undecided
	}
	return Healthy
}

// CountHealthy returns the number of changed services, and how many of them are [Healthy] by their own requests.
func (h *Health) CountHealthy() (healthy, changed int) {
	for service, state := range h.Services {
		if slices.Contains(h.Unchanged, service) {
			continue
		}
		if changed++; state == Healthy {
			healthy++
		}
	}
	return healthy, changed
}

// Scope returns the words that must follow "healthy" in a summary, such as "for 9 of 14 changed services".
func (h *Health) Scope() string { return h.describeScope().String() }

func (h *Health) describeScope() message.Message {
	healthy, changed := h.CountHealthy()
	return countOf(int64(changed), textOneService, textServices, healthy)
}
