package release

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/checks"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

type leaseKey struct{}

// ReportWait tells all displays what a [steps.Deployer] or a [Controller] waits for; zero ends the wait. ctx is the context
// that the runner has passed to it. With any other context, ReportWait does nothing.
func ReportWait(ctx context.Context, reason message.Message) {
	if l, ok := ctx.Value(leaseKey{}).(*lease.Lease); ok {
		l.RecordPlatformWait(reason)
	}
}

// observeGate records the answer of a gate, and passes it to the observer.
func (s *session) observeGate(r gates.GateResult) {
	a := r.Answer
	isOfHealth := a.Health != nil && a.Verdict != verdict.NoAnswer || a.ChangesShare // the heartbeat has that verdict apart
	isSilent := r.Gate == plan.SplitName && a.Verdict == verdict.NoData              // usual at little traffic, and no reason for the wait
	s.Lease.RecordGate(r.Gate, a, a.Verdict != verdict.Passes && !isOfHealth && !isSilent)
	s.runner.gateObserver(r)
}

// reportLongWait tells the receivers of the plan about a step that is blocked for longer than usual.
func (s *session) reportLongWait(snapshot *checks.Snapshot) {
	if len(s.record.ParsedPlan().Notify) == 0 {
		return
	}
	wrongVersions := ""
	if snapshot.Fleet != nil {
		wrongVersions = timeline.DescribeWrongVersions(s.record, snapshot.Fleet.Reports).String()
	}
	s.Notifier.Blocked(s.record, s.Lease.Blocked(), wrongVersions)
}
