package planning

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// printDetails prints each step, and the work that the release controls.
func printDetails(out *printer.Printer, p *plan.Plan, f *preview.Forecast) {
	printSteps(out, p, f)
	printStepConditions(out, f)
	out.Printf("\nthe release takes at least %s, and the first colour is drained after %s at the earliest\n", f.AtLeast, f.FirstOut)
	for i, line := range f.Coverage.Lines() {
		if i == 0 {
			out.Printf("\n%s\n", line)
		} else {
			out.Printf("  %s\n", status.OneLine(line.String()))
		}
	}
	if len(f.Work) > 0 {
		out.Printf("\nthe new code gets\n")
	}
	for _, work := range f.Work {
		out.Printf("  %s\n", work)
	}
}

// printSteps prints the timeline. The steps that the runner adds share the number of a step of the plan.
func printSteps(out *printer.Printer, p *plan.Plan, f *preview.Forecast) {
	rows := [][]string{{"", "STEP", "TIME", "ENDS AFTER", "GATES"}}
	for _, s := range f.Timeline.Steps {
		likely, gates := "", ""
		end := printer.DescribeStepEnd(plan.Step{Hold: s.Hold, MaxHold: s.MaxHold, Manual: s.IsManual})
		if s.AtMost > 0 {
			likely = strings.TrimPrefix(timeline.FormatRange(s.Likely, s.AtMost), "about ")
		}
		if s.Progress == timeline.Skipped {
			likely = "skipped"
		} else if !s.IsAdded {
			gates = gateNames(p, f.Steps[s.Number-1].Step)
		}
		rows = append(rows, []string{fmt.Sprint(s.Number), s.Title.String(), likely, end, gates})
	}
	printer.WriteTable(out.Stdout, rows)
}

// printStepConditions prints each condition for the end of a step once, with the numbers of its steps.
func printStepConditions(out *printer.Printer, f *preview.Forecast) {
	var conditions []message.Message
	numbers := map[message.Message][]string{}
	for i, s := range f.Steps {
		if !s.WaitsFor.IsZero() && numbers[s.WaitsFor] == nil {
			conditions = append(conditions, s.WaitsFor)
		}
		numbers[s.WaitsFor] = append(numbers[s.WaitsFor], fmt.Sprint(i+1))
	}
	out.Printf("\nthe steps wait until\n")
	for _, text := range conditions {
		printer.WriteIndented(out.Stdout, strings.Join(numbers[text], ", ")+": "+text.String())
	}
}

// gateNames returns the names of a step's gates.
func gateNames(p *plan.Plan, s plan.Step) string {
	names := func(indices []int) string {
		var all []string
		for _, i := range indices {
			all = append(all, p.Gates[i].Name)
		}
		return strings.Join(all, ", ")
	}
	var parts []string
	if len(s.Before) > 0 {
		parts = append(parts, "before the step: "+names(s.Before))
	}
	if gates := slices.Concat(s.Gates, s.During); len(gates) > 0 {
		parts = append(parts, names(gates))
	}
	return strings.Join(parts, "; ")
}
