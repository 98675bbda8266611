package release

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/timeline"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// eventLog writes one line for each event of a release. Its methods are safe for concurrent use.
type eventLog struct {
	log printer.Log
	// isVerbose adds each new answer of a gate.
	isVerbose bool
	// lastSkippedRevision is set before the run. Changes up to it are not written.
	lastSkippedRevision int64

	mu           sync.Mutex
	lastDetail   string
	areUsersHurt bool
	gateVerdicts map[string]gate.Verdict // the last one by step and gate; at first [gate.Passes]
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
	if e.Detail != "" {
		l.lastDetail = e.Detail
	}
	l.log.WriteEvent(e)
}

// logChange follows the event of a change. It reports whether the change is new.
func (l *eventLog) logChange(c run.Change) (isNew bool) {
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
func (l *eventLog) logGate(r run.GateResult) {
	l.mu.Lock()
	defer l.mu.Unlock()
	verdict := r.Answer.Verdict
	if r.Answer.Health != nil && verdict != gate.NoAnswer {
		if (l.isVerbose || len(r.Answer.Health.Awaited) > 0) && !l.areUsersHurt {
			l.writeLine(time.Now(), timeline.Gate, r.Answer.Text)
		}
		return
	}
	key := r.Step + " " + r.Gate
	isNews := verdict != gate.NoData && l.gateVerdicts[key] != verdict // no data is normal until there are enough requests
	if !isNews && !l.isVerbose {
		return
	}
	if l.gateVerdicts == nil {
		l.gateVerdicts = map[string]gate.Verdict{}
	}
	l.gateVerdicts[key] = verdict
	l.writeLine(time.Now(), timeline.Gate, describeGate(r))
}

func describeGate(r run.GateResult) string {
	return fmt.Sprintf("%s: %s: %s", r.Gate, r.Answer.Verdict, view.OneLine(r.Answer.Text))
}

// hasSaid reports whether the last event with a reason had this one.
func (l *eventLog) hasSaid(reason string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lastDetail != "" && strings.HasSuffix(reason, l.lastDetail)
}

func (l *eventLog) writeLine(at time.Time, actor timeline.Actor, text string) {
	l.log.WriteLine(at, string(actor), text)
}
