package releases

import (
	"fmt"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// eventLog writes one line for each event of a release. Its methods are safe for concurrent use.
type eventLog struct {
	log printer.Log
	// isVerbose adds each new answer of a gate.
	isVerbose bool
	// lastSkippedRevision is set before the run. Changes up to it are not written.
	lastSkippedRevision int64

	mu           sync.Mutex
	lastDetail   message.Message
	areUsersHurt bool
	gateVerdicts map[string]verdict.Verdict // the last one by step and gate; at first [verdict.Passes]
}

func (l *eventLog) logEvent(e timeline.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e.Revision > 0 && e.Revision <= l.lastSkippedRevision {
		return
	}
	if e.Users != timeline.Unknown {
		l.areUsersHurt = e.Users == timeline.Worse
	}
	if !e.Detail.IsZero() {
		l.lastDetail = e.Detail
	}
	l.log.WriteEvent(e)
}

// logChange follows the event of a change. It reports whether the change is new.
func (l *eventLog) logChange(c record.Change) (isNew bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.Revision <= l.lastSkippedRevision {
		return false
	}
	l.lastSkippedRevision = c.Revision
	return true
}

// logGate writes a line when a gate of the plan begins to fail, does not respond, or passes again. The findings of
// the gate health are events.
func (l *eventLog) logGate(r gates.GateResult) {
	l.mu.Lock()
	defer l.mu.Unlock()
	health := r.Answer.Verdict
	if r.Answer.Health != nil && health != verdict.NoAnswer {
		if (l.isVerbose || len(r.Answer.Health.Awaited) > 0) && !l.areUsersHurt {
			l.writeLine(time.Now(), timeline.Gate, r.Answer.Text.String())
		}
		return
	}
	key := r.Step + " " + r.Gate
	isNews := health != verdict.NoData && l.gateVerdicts[key] != health // no data is normal until there are enough requests
	if !isNews && !l.isVerbose {
		return
	}
	if l.gateVerdicts == nil {
		l.gateVerdicts = map[string]verdict.Verdict{}
	}
	l.gateVerdicts[key] = health
	l.writeLine(time.Now(), timeline.Gate, describeGate(r))
}

// logNotice writes a warning or another remark of the runner as an event.
func (l *eventLog) logNotice(at time.Time, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writeLine(at, timeline.Runner, text)
}

func describeGate(r gates.GateResult) string {
	return fmt.Sprintf("%s: %s: %s", r.Gate, r.Answer.Verdict, status.OneLine(r.Answer.Text.String()))
}

// hasSaid reports whether the last event with a reason had this one.
func (l *eventLog) hasSaid(reason message.Message) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.lastDetail.IsZero() && reason.EndsWith(l.lastDetail)
}

func (l *eventLog) writeLine(at time.Time, actor timeline.Actor, text string) {
	l.log.WriteLine(at, string(actor), text)
}
