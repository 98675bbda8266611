package printer

import (
	"fmt"
	"io"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
)

// FormatCommandList lists the commands that an operator can give to a release.
func FormatCommandList(legal []run.Input) string {
	var words []string
	for _, in := range legal {
		words = append(words, string(in))
	}
	return strings.Join(words, ", ")
}

// FormatVerdict returns the present verdict with one line for each further difference. If h is nil, it returns
// the last verdict, unless that is the reason for the state of the release, or a rollback has outdated it.
// rec may be nil.
func FormatVerdict(h *gate.Health, last string, rec *run.Record) string {
	if h == nil {
		if rec != nil && (rec.IsReasonAVerdict() || rec.State.IsRollback()) {
			return ""
		}
		return last
	}
	lines := []string{h.String()}
	for _, f := range h.Details() {
		lines = append(lines, fmt.Sprintf("  %s: %s", f.State, f))
	}
	return strings.Join(lines, "\n")
}

// WriteHealth prints the verdict on the new code, if there is one, and announces the last chance to abort.
// rec may be nil.
func WriteHealth(out io.Writer, verdict string, rec *run.Record) {
	if verdict != "" {
		fmt.Fprintf(out, "health: %s\n", verdict)
	}
	if rec != nil && rec.IsLastChanceToAbort() {
		fmt.Fprintln(out, run.LastChance)
	}
}

// WriteSteps prints the steps with their marks. Unless all is set, it prints each phase other than
// the present one as one line.
func WriteSteps(out io.Writer, steps []plan.Step, at int, all bool) {
	present := steps[min(max(at, 0), len(steps)-1)].Phase
	var rows [][]string
	for i := 0; i < len(steps); {
		phase, end := steps[i].Phase, i
		for end < len(steps) && steps[end].Phase == phase {
			end++
		}
		if !all && phase != present {
			which := fmt.Sprint(end)
			if i+1 < end {
				which = fmt.Sprintf("%d-%d", i+1, end)
			}
			rows = append(rows, []string{stepStatusSymbol(end-1, at), which, string(phase)})
		} else {
			for j := i; j < end; j++ {
				name := ""
				if j == i {
					name = string(phase)
				}
				rows = append(rows, []string{stepStatusSymbol(j, at), fmt.Sprint(j + 1), name, steps[j].String(), DescribeStepEnd(steps[j])})
			}
		}
		i = end
	}
	WriteTable(out, rows)
}

func stepStatusSymbol(i, at int) string {
	switch {
	case i < at:
		return "✓"
	case i == at:
		return "▶"
	}
	return " "
}

// DescribeStepEnd describes the conditions for the next step to begin.
func DescribeStepEnd(s plan.Step) string {
	var parts []string
	switch {
	case s.MaxHold > 0:
		parts = append(parts, fmt.Sprintf("hold %s to %s", s.Hold, s.MaxHold))
	case s.Hold > 0:
		parts = append(parts, "hold "+s.Hold.String())
	}
	if s.Manual {
		parts = append(parts, "an operator")
	}
	return strings.Join(parts, ", then ")
}
