package status

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Attempt is an earlier attempt of a release, in its [Report].
type Attempt struct {
	record.Summary

	// Stopped is the state in which a replaced attempt was left, such as aborted.
	Stopped record.Status `json:"stopped,omitempty"`
	// Versions has the version that the attempt wanted for each changed service, as in "order 1.2".
	Versions []string `json:"versions,omitempty"`
	// Error is that of the attempt's last failed step, such as the output of its script; zero if Why has it.
	Error message.Message `json:"error,omitzero"`
	// Cause is the worst operation of the attempt; nil if none stands out.
	Cause *cause.Cause `json:"cause,omitempty"`
}

// AddAttempts adds the result of [release.Runner.EarlierAttempts] to the report.
func (r *Report) AddAttempts(earlier []*record.Record) {
	for _, rec := range earlier {
		own := newReport(rec)
		a := Attempt{Summary: own.Summary, Cause: own.Cause}
		if !rec.State.Over() {
			a.Stopped = rec.State.Status
		}
		if rec.State.Why != "" { // the summary lacks the reason of a failed step
			a.Why = rec.Reason().Redact(outbound.RedactURLs)
		}
		for _, c := range rec.Log { // a rollback or an abort replaces the reason
			if c.Input == record.Fail {
				a.Error = c.Why.Redact(outbound.RedactURLs)
			}
		}
		if a.Why.Includes(a.Error) {
			a.Error = message.Message{}
		}
		for _, s := range own.Services.Rows {
			if s.IsChanged {
				a.Versions = append(a.Versions, strings.TrimSpace(s.Name+" "+s.To))
			}
		}
		r.Attempts = append(r.Attempts, a)
	}
}

func (r *Report) writeAttempts(m *markdownWriter) {
	var rows [][]string
	for _, a := range r.Attempts {
		result, causes := ResultText(a.Summary), []string(nil)
		if a.Stopped != "" {
			result = string(a.Stopped) + ", then " + result
		}
		if !a.Error.IsZero() {
			causes = append(causes, "a step failed: "+a.Error.String())
		}
		if a.Cause != nil {
			causes = append(causes, a.Cause.TextNextTo(a.Why).String())
			for _, e := range a.Cause.Examples[:min(1, len(a.Cause.Examples))] {
				causes = append(causes, "example: "+e.Text().String())
			}
		}
		rows = append(rows, []string{a.Release, strings.Join(a.Versions, ", "), formatTime(a.Began), formatTime(a.Ended), result, a.Why.String(), strings.Join(causes, "; ")})
	}
	m.writeTable("Earlier attempts", []string{"release", "versions", "began", "ended", "result", "why", "cause"}, rows)
}
