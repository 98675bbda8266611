package release

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/checks"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

// report tells people of harm and of added steps. A program without an observer of events gets them as answers of the gate.
func (s *session) report(ctx context.Context, snapshot *checks.Snapshot, decision checks.Result) {
	rec := s.record
	harm := decision.Harm.Sentence()
	if decision.Harm.Cause == response.Bystander {
		s.reportBystander(decision.Harm, snapshot.Now)
		harm = ""
	}
	switch {
	case snapshot.Fleet == nil:
		return
	case s.runner.eventObserver != nil:
		events := s.narrator.Observe(rec, s.memory.Response, snapshot.Moment, harm, snapshot.Now)
		for _, e := range append(events, s.narrator.ObserveStarts(rec, snapshot.Fleet.Reports, snapshot.Now)...) {
			s.runner.eventObserver(e)
		}
	case harm != "":
		s.Gates.Report(rec, rec.HealthGate().Name, verdict.Answer{Verdict: verdict.Fails, Text: decision.Harm.Message()})
		s.Lease.RecordGate(rec.HealthGate().Name, verdict.Answer{}, false) // harm is no wait
	case decision.Input == record.Shift && !decision.Why.IsZero():
		s.Gates.Report(rec, rec.HealthGate().Name, verdict.Answer{Verdict: verdict.NoData, Text: decision.Why, ChangesShare: true})
	}
	s.Notifier.AbsentServices(rec, snapshot.Fleet.Rules, snapshot.Fleet.Reports)
	s.Notifier.Faults(rec, snapshot.Fleet.Faults)
	if harm != "" {
		s.Notifier.Harm(ctx, rec, decision.Harm)
	}
}

// reportSuspicion tells people when the verdict begins or ceases to suspect a service. An abort or a question has the
// figures itself.
func (s *session) reportSuspicion(snapshot *checks.Snapshot, decision checks.Result) {
	if snapshot.Fleet == nil || decision.Input == record.GateBad || decision.Input == record.Ask {
		return
	}
	for _, e := range s.suspicions.Observe(s.record, s.observer.Verdict().Health, snapshot.Fleet.Counts, snapshot.Now) {
		if s.runner.eventObserver != nil {
			s.runner.eventObserver(e)
		}
	}
}

// reportBystander tells people of trouble that stops nothing.
func (s *session) reportBystander(trouble response.Event, now time.Time) {
	if s.runner.eventObserver != nil {
		s.runner.eventObserver(timeline.GateEvent(now, trouble.Reason))
	} else {
		s.Log.Warn("release: "+trouble.Sentence(), "channel", s.record.Channel)
	}
	s.Notifier.Bystander(s.record, trouble.Sentence())
}
