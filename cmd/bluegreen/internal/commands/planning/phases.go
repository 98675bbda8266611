package planning

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// printDuration prints the range of the forecast, and all that it assumes.
func printDuration(out *printer.Printer, f *preview.Forecast) {
	text := strings.TrimPrefix(timeline.FormatRange(f.Likely, f.AtMost), "about ")
	if f.People > 0 {
		text += fmt.Sprintf(", plus the waits for an operator (%s)", formatOccurrenceCount(f.People))
	}
	out.Printf("duration: likely %s\n", text)
	if f.AtMost > f.Likely {
		out.Printf("  each automatic hold ends when the gate has enough requests, so quiet services take longer\n")
	}
	if !f.Timeline.Assumes.IsZero() {
		out.Printf("  the forecast assumes that %s\n", f.Timeline.Assumes)
	}
	if !f.Assumes.IsZero() {
		out.Printf("  %s\n", f.Assumes)
	}
	if !f.Begins.IsZero() {
		out.Printf("  the release begins at %s, when the next window opens\n", message.Stamp(f.Begins))
	}
}

func formatOccurrenceCount(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// printPhases prints one line for each phase.
func printPhases(out *printer.Printer, p *plan.Plan, t *timeline.Timeline) {
	rows := [][]string{{"PHASE", "TIME", "WHAT HAPPENS"}}
	for rest := t.Steps; len(rest) > 0; {
		phase := rest[0].Phase
		var steps []timeline.Step
		var shortest, longest time.Duration
		for ; len(rest) > 0 && rest[0].Phase == phase; rest = rest[1:] {
			if s := rest[0]; s.Progress != timeline.Skipped {
				steps = append(steps, s)
				shortest, longest = shortest+s.Likely, longest+s.AtMost
			}
		}
		rows = append(rows, []string{string(phase), timeline.FormatRange(shortest, longest), describePhase(p, phase, steps)})
	}
	printer.WriteTable(out.Stdout, rows)
}

// describePhase says what the steps of a phase do.
func describePhase(p *plan.Plan, phase plan.Phase, steps []timeline.Step) string {
	first, second := p.First, p.First.Other()
	var text string
	switch phase {
	case plan.Draining:
		text = fmt.Sprintf("drain %s", first)
		if shares := describeShares(steps, second); shares != "" {
			text = fmt.Sprintf("load test: %s; then %s", shares, text)
		}
	case plan.Ramping:
		if text = describeShares(steps, first); text == "" {
			text = fmt.Sprintf("register %s, without a ramp", first)
		}
	case plan.Verifying:
		if p.Verify.Manual {
			return fmt.Sprintf("%s gets all requests; an operator accepts it; then drain %s", first, second)
		}
		text = fmt.Sprintf("%s gets all requests; then drain %s", first, second)
	case plan.Balancing:
		text = describeShares(steps, second) + "; then end the release"
	default:
		text = steps[len(steps)-1].Title.String()
	}
	if slices.ContainsFunc(steps, func(s timeline.Step) bool { return s.IsManual }) {
		text += "; waits for an operator"
	}
	return text
}

// describeShares says how the share of a colour grows in some steps; "" if they publish none.
func describeShares(steps []timeline.Step, color sdk.Color) string {
	var shares []string
	for _, s := range steps {
		if s.Share.Blue+s.Share.Green > 0 {
			shares = append(shares, ramp.Percent(s.Share, color))
		}
	}
	switch len(shares) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("%s gets %s", color, shares[0])
	}
	return fmt.Sprintf("%s gets %s to %s in %d steps", color, shares[0], shares[len(shares)-1], len(shares))
}
