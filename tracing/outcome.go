package tracing

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// testerRulePrefix begins the names of the entry rules that select testers.
const testerRulePrefix = "test"

// markSeed returns the seed with the mark of testers if a pass or a rule for testers has made one of the
// decisions. Otherwise it marks the user, by the first channel whose key the request has, or else the visitor.
func markSeed(rules *sdk.Rules, request sdk.Request, ds []sdk.Decision) sdk.Seed {
	for i := range ds {
		kind, rule, _ := strings.Cut(string(ds[i].Reason), ":")
		if ds[i].Reason == sdk.ByPass || (kind == "entry" || kind == "chance") && strings.HasPrefix(rule, testerRulePrefix) {
			return sdk.Seed(outcome.MarkTester(uint32(request.Seed)))
		}
	}
	for i := 0; i < len(ds) && request.Attributes != nil; i++ {
		if ch := rules.Channel(ds[i].Channel); ch != nil && ch.Key != "" {
			if key, _ := request.Attributes(ch.Key); key != "" {
				return sdk.Seed(outcome.MarkUser(uint32(request.Seed), ch.Release.ID, key))
			}
		}
	}
	if request.Visitor != "" { // the ID is random, so it needs no salt
		return sdk.Seed(outcome.MarkUser(uint32(request.Seed), "", request.Visitor))
	}
	return request.Seed
}

// SetOperation says what an open request does, so that the gate health compares it with requests of
// the same kind and can name it. The caller promises to call [Trail.Fail] if the request fails. A service
// of the channel counts no other requests: they would all look successful.
//
// kind is [sdk.KindMQ] with the base group as the name, [sdk.KindJob]
// with the name of the job, or "" with the name of a method. Names must come from a small, fixed
// set: a process keeps 512.
func (t *Trail) SetOperation(kind, name string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.operation, t.reportsFailure = name, true
	switch kind {
	case sdk.KindMQ:
		t.kind = outcome.Message
	case sdk.KindJob:
		t.kind = outcome.Job
	}
	t.countAsRunning()
}

// countAsRunning lets the gate health see a request of the process's own channel that never ends. The caller
// holds t.mu.
func (t *Trail) countAsRunning() {
	if t.activity == nil || t.hasEnded || t.isTester() || t.isStream.Load() {
		return
	}
	ds := t.state.Load().decisions
	for i := range ds {
		if counts := t.counters.outcomes.Channel(ds[i].Channel); counts != nil && counts.IsMember() {
			key, _ := t.outcomeKey(&ds[i], true)
			t.running.End()
			t.running = counts.Begin(key)
		}
	}
}

func (t *Trail) isTester() bool { return outcome.IsTester(uint32(t.seed), t.lane) }

// processStart is the origin of the times in a trail. A duration needs a third of the memory of a time.
var processStart = time.Now().Add(-1)

// startLatencyTimer starts the clock of a request that is timed. The caller holds t.mu.
func (t *Trail) startLatencyTimer() {
	recorder := t.counters.outcomes
	if t.seed%latencySampleRatio == 0 || recorder.ShouldTime() {
		t.changedAt = time.Since(processStart)
	}
	if t.isTester() {
		recorder.TesterRequestsInFlight.Add(1)
	}
}

// countOutcome counts a request that has ended. sentDecisions is [Operation.SentDecisions]. The caller holds t.mu.
func (t *Trail) countOutcome(r *Result, sentDecisions string) {
	t.running.End()
	took, isTester := outcome.Untimed, t.isTester()
	if t.changedAt != 0 {
		took = time.Since(processStart) - t.changedAt
	}
	if isTester {
		t.counters.outcomes.TesterRequestsInFlight.Add(-1)
	}
	ds := t.state.Load().decisions
	for i := range ds {
		d := &ds[i]
		if t.seed%latencySampleRatio == 0 {
			t.activity.Counter(d.Channel).Took(took)
			t.counters.durations.record(d.Channel, d.Color, took)
		}
		if r.Failed {
			t.activity.Counter(d.Channel).Failed(d.Color)
		}
		if counts := t.counters.outcomes.Channel(d.Channel); counts != nil {
			t.countInChannel(counts, d, r, took)
		}
	}
	t.countForSenders(r, sentDecisions, took)
}

// countInChannel counts a request for the gate health. The request of a tester only marks its operation as tried.
func (t *Trail) countInChannel(counts *outcome.Channel, d *sdk.Decision, result *Result, took time.Duration) {
	key, ok := t.outcomeKey(d, counts.IsMember())
	if !ok {
		return
	}
	r := t.describe(key, result, took)
	if r.Kind = result.kindIn(counts, key.Kind); r.Kind.IsCut() && t.response.isCutMidway() {
		r.Kind = r.Kind.Midway()
	}
	if counts.IsMember() {
		r.Route = t.route
	}
	switch {
	case !t.isTester():
		counts.CountRequest(&r)
		if result.IsCanceled && key.Kind == outcome.Entry {
			counts.CountLeft(key.Color, r.Seed)
		}
	case counts.IsMember() && t.lane == "": // a lane tries other code
		counts.CountTest(&r)
	}
}

// describe returns the request that has ended, without its route.
func (t *Trail) describe(key outcome.Key, result *Result, took time.Duration) outcome.Request {
	r := outcome.Request{
		Key: key, Seed: uint32(t.seed), HasFailed: result.Failed, IsRetry: result.IsRetry, Code: result.Code, Cause: result.Cause,
		Took: took, Marks: t.marks, Trace: t.trace,
	}
	if t.response.fate == interrupted {
		r.Took = outcome.Untimed
	}
	if t.err != nil {
		r.Err = *t.err
	}
	return r
}

// outcomeKey returns the stream of a request. A process of the channel counts the work that it does.
// Any other process counts only the requests that it has decided: the whole request.
func (t *Trail) outcomeKey(d *sdk.Decision, isMember bool) (k outcome.Key, ok bool) {
	k = outcome.Key{Kind: t.kind, Color: outcome.Color(d.Color), Name: t.operation}
	switch {
	case !isMember:
		return outcome.Key{Kind: outcome.Entry, Color: k.Color}, t.isRoot
	case k.Kind == outcome.Call && t.isRoot:
		k.Kind = outcome.Entry
	}
	return k, t.reportsFailure
}

// kindIn returns the kind under which a result counts. Results that earlier versions do not see have kinds of their own.
func (r *Result) kindIn(counts *outcome.Channel, base outcome.Kind) outcome.Kind {
	switch {
	case !counts.IsMember(): // the process counts both colours, and so both alike
		return base
	case r.IsCut:
		return base.Cut()
	case r.IsOuter:
		return base.Outer()
	}
	return base
}
