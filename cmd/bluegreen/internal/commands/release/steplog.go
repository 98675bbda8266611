package release

import (
	"fmt"
	"io"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/run"
)

// stepLog writes the progress of a release. It writes one line for each step that is complete, and
// one for each event that an operator must know about.
type stepLog struct {
	out                        io.Writer
	advice                     func(run.Change) string // the end of the line for a release that needs an operator; "" if it has changed again
	lastSkippedRevision        int64                   // changes up to this revision are not written
	stepStartTime              time.Time               // start of the present step
	hasWarnedOfLastAbortChance bool                    // the last line was written at the last chance to abort
	lastHealthState            string                  // first word of the last verdict that was written
	lastGateVerdicts           map[string]gate.Verdict // the last verdict by step and gate; the initial value is [gate.Passes]
}

// logChange writes the line for a change of the release.
func (l *stepLog) logChange(c run.Change) {
	if c.Revision <= l.lastSkippedRevision {
		return
	}
	l.lastSkippedRevision = c.Revision
	if l.stepStartTime.IsZero() {
		l.stepStartTime = c.At
	}
	text := ""
	switch c.Input {
	case run.Shift:
		if c.Why != "" {
			fmt.Fprintf(l.out, "%s  %-26s %s\n", c.At.UTC().Format(time.TimeOnly), c.Step, c.Why)
		}
		return
	case run.Done, run.Elapsed:
		if c.Status == run.Holding {
			return // the step ends after its hold time
		}
		text = formatDuration(c.At.Sub(l.stepStartTime))
	default:
		text = fmt.Sprintf("%s by %s", c.Input, c.By)
	}
	if c.Why != "" {
		text += ": " + c.Why
	} else if state := string(c.HealthState); c.Health != "" && (state != l.lastHealthState || exit.WaitsForOperator(c.Status) || c.Input == run.Elapsed || state == "") {
		text, l.lastHealthState = text+"; health: "+c.Health, state
	}
	if exit.WaitsForOperator(c.Status) {
		text += "; the release is " + string(c.Status) + l.advice(c)
	}
	if c.IsLastChanceToAbort && !l.hasWarnedOfLastAbortChance {
		text += "; " + run.LastChance
	}
	l.stepStartTime, l.hasWarnedOfLastAbortChance = c.At, c.IsLastChanceToAbort
	fmt.Fprintf(l.out, "%s  %-26s %s\n", c.At.UTC().Format(time.TimeOnly), c.Step, text)
}

// logGateVerdict writes a line when a gate begins to fail, does not respond, or passes again.
func (l *stepLog) logGateVerdict(s run.GateResult) {
	if s.Answer.Verdict == gate.NoData {
		return // normal until there are enough requests
	}
	key := s.Step + " " + s.Gate
	if l.lastGateVerdicts[key] == s.Answer.Verdict {
		return
	}
	if l.lastGateVerdicts == nil {
		l.lastGateVerdicts = map[string]gate.Verdict{}
	}
	l.lastGateVerdicts[key] = s.Answer.Verdict
	fmt.Fprintf(l.out, "%s  %-26s gate %s: %s: %s\n", time.Now().UTC().Format(time.TimeOnly), s.Step, s.Gate, s.Answer.Verdict, s.Answer.Text)
}

// formatDuration formats a duration. It uses tenths of a second below 10 s.
func formatDuration(d time.Duration) string {
	if d < 10*time.Second {
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}
