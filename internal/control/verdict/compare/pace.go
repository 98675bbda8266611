package compare

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Pace says which requests the release waits for.
type Pace struct {
	// NextPart is the new code's part of the requests after the present hold; 0: twice the present part.
	NextPart float64
	// Earlier has what a replaced release has shown of the services that keep its version.
	Earlier map[string]ramp.Evidence
	// JudgesQuiet means that quiet services must pass a test of their own, and NeedsTrial has the services whose new
	// code must have done some work. MayWait means that both still have time.
	JudgesQuiet, MayWait bool
	NeedsTrial           map[string]bool
	// RampEnd is the end of the ramp's last hold. It is zero unless the new code is about to get all requests.
	RampEnd time.Time
	// JobsDueBy is the end of the wait for the first runs of changed jobs; zero: the release does not wait for them.
	JobsDueBy time.Time
}

// Subjects has the series of some kinds of work. Each begins with that of its failures, and its durations follow.
type Subjects [][]*Series

// subjectsOf returns the work of a service that the new code has done.
func (r *Result) subjectsOf(service string) (all Subjects) {
	series := r.Series[service]
	for i, s := range series {
		if s.testedRequests() == 0 {
			continue
		}
		end := i + 1
		for end < len(series) && series[end].IsLatency() {
			end++
		}
		all = append(all, series[i:end])
	}
	return all
}

// MajorSubjects returns the work of a service, without that which has a minor part of its requests.
func (r *Result) MajorSubjects(service string) Subjects {
	least := ramp.MinorPart * float64(r.TestedRequests(service))
	return slices.DeleteFunc(r.subjectsOf(service), func(s []*Series) bool { return float64(s[0].testedRequests()) < least })
}

// findPaceSetters returns the work that an automatic hold waits for. If no compared service has unknown code, such as
// after the removal of a service, all count as changed.
func (in *Input) findPaceSetters(r *Result) Subjects {
	var all, changed Subjects
	hasChange := false
	for _, s := range in.Fleet.Services {
		if !s.IsInChannel || !s.IsOnBothColors {
			continue
		}
		own := r.subjectsOf(s.Name)
		all = append(all, own...)
		if s.IsChanged && !in.Pace.Earlier[s.Name].IsHealthy {
			changed, hasChange = append(changed, own...), true
		}
	}
	if !hasChange {
		changed = all
	}
	busiest, busiestChanged := all.mostRequests(), changed.mostRequests()
	part := ramp.PartOf(in.Fleet.Channel.Share, in.Fleet.New)
	return slices.DeleteFunc(changed, func(s []*Series) bool {
		n := float64(s[0].testedRequests())
		w := ramp.Work{Rate: in.rateOf(s[0].periods), OfBusiest: n / busiest, OfBusiestChanged: n / busiestChanged}
		return !w.SetsPace(part, cmp.Or(in.Pace.NextPart, min(1, 2*part)))
	})
}

func (all Subjects) mostRequests() (most float64) {
	for _, s := range all {
		most = max(most, float64(s[0].testedRequests()))
	}
	return most
}

// firstSlotOfNewCode returns the slot of the first request that the new code has served in any service.
func firstSlotOfNewCode(f *aggregate.Fleet) outcome.Slot {
	first := outcome.SlotOf(f.ReportedUntil)
	for _, s := range f.Services {
		first = min(first, f.FirstSlotOf(s))
	}
	return first
}

// rateOf returns the requests a second of both colours since the new code has begun to serve.
func (in *Input) rateOf(periods []aggregate.Period) float64 {
	requests, end := 0.0, max(in.firstSlot+1, outcome.SlotOf(in.Fleet.ReportedUntil))
	for i := range periods {
		p := &periods[i]
		if overlap := min(p.To, end) - max(p.From, in.firstSlot); overlap > 0 {
			requests += float64(p.New.Ended+p.Old.Ended) * float64(overlap) / float64(p.To-p.From)
		}
	}
	return requests / (float64(end-in.firstSlot) * outcome.SlotLength.Seconds())
}

// AreCleared reports whether the requests of all steps show that the new code is not much worse.
func (all Subjects) AreCleared() bool {
	return all.every(func(s *Series) bool {
		is, was := s.CountsAfter(0)
		if s.IsLatency() {
			return is.Total >= MinDurations
		}
		return s.test.RulesOutSevereRegression(is, was)
	})
}

// AreConfirmedAfter reports whether there are some requests after a slot, and they agree with [Subjects.AreCleared].
// Without this check, the requests of earlier steps would hide a fault that needs load.
func (all Subjects) AreConfirmedAfter(slot outcome.Slot) bool {
	return all.every(func(s *Series) bool {
		is, was := s.CountsAfter(slot)
		return is.Total >= MinDurations && (s.IsLatency() || s.test.EvidenceAgainstSevereRegression(is, was) > 0)
	})
}

func (all Subjects) every(holds func(*Series) bool) bool {
	for _, s := range slices.Concat(all...) {
		if !holds(s) {
			return false
		}
	}
	return true
}
