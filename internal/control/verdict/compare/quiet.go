package compare

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// A quiet service rarely has requests on both colours in the same seconds, so the other tests prove little about it.
// This test compares the sums of the whole release. An outage can mislead it, so it asks and never convicts.

const (
	// requestsPerFailure is the number of further requests that outweigh one failure above the tolerance.
	requestsPerFailure = 12
	// quietFailures is the least number of failures for a question. Twice as many end the wait early.
	quietFailures = 3
)

// quietWork has the requests of one kind in a service.
type quietWork struct {
	is, was   stats.Counts
	rate      float64 // requests a second
	tolerated float64 // part of failed requests
	earlier   int64   // requests of the same version in a replaced release
}

// judge reports whether the release should wait for more requests, or else ask about the failures.
func (w quietWork) judge(mayWait bool) (waits, asks bool) {
	requests := float64(w.is.Total)
	excess := max(0, float64(w.is.Bad)-w.tolerated*requests)
	looksWorse := excess > 0 && w.is.Rate() > clearlyMore*w.was.Rate()
	switch {
	case requests == 0, requests >= stats.RequestsToClear(): // the other tests judge untried and busy work
		return false, false
	case requests >= ramp.QuietRequests+requestsPerFailure*excess:
		return false, false
	case !looksWorse:
		return mayWait && w.rate >= ramp.MinMeasuredRate && (excess > 0 || w.is.Total+w.earlier < ramp.QuietRequests), false
	case mayWait && w.is.Bad < 2*quietFailures:
		return true, false
	}
	return false, w.is.Bad >= quietFailures
}

// testQuietWork returns a signal if a quiet changed service fails too often, and reports whether the release should
// wait for its requests. others has the service's signals so far.
func (t *serviceTests) testQuietWork(others []Signal) (found []Signal, isAwaited bool) {
	if !t.Pace.JudgesQuiet || !t.IsChanged {
		return nil, false
	}
	// A suspicion blocks the step too, and may still end in an abort.
	if slices.ContainsFunc(others, func(s Signal) bool {
		return s.Level != Weak && (s.Subject() == subjectFailures || outcome.IsBlamedMeasure(s.Measure))
	}) {
		return nil, false
	}
	for _, kind := range []outcome.Kind{outcome.Call, outcome.Entry, outcome.Message, outcome.Attempt} {
		w := t.sumQuietWork(t.Fleet.SumByPeriod(t.KeysOf(kind)...))
		waits, asks := w.judge(t.Pace.MayWait)
		if asks {
			f := figuresOf(counts.Key{Service: t.Name, Kind: kind}, w.is, w.was)
			return []Signal{newObservation(f, "", t.Name+" "+subjectFailures)}, false
		}
		isAwaited = isAwaited || waits
	}
	for _, k := range t.BlamedEvents() {
		_, periods := t.sumEvents(k)
		w := t.sumQuietWork(periods)
		waits, asks := w.judge(t.Pace.MayWait)
		if asks {
			s := newObservation(figuresOf(k, w.is, w.was), k.Kind.Measure(), "")
			s.Name = t.Name + " " + s.Subject()
			return []Signal{s}, false
		}
		isAwaited = isAwaited || waits
	}
	return nil, isAwaited
}

func (t *serviceTests) sumQuietWork(periods []aggregate.Period) quietWork {
	w := quietWork{rate: t.rateOf(periods), earlier: t.Pace.Earlier[t.Name].Requests}
	for i := range periods {
		p := &periods[i]
		w.is = w.is.Plus(stats.Counts{Bad: p.New.Failed, Total: p.New.Ended})
		w.was = w.was.Plus(stats.Counts{Bad: p.Old.Failed, Total: p.Old.Ended})
	}
	w.tolerated = t.tolerance.FailureRatio*w.was.Rate() + t.tolerance.FailureMargin.Part()
	return w
}
