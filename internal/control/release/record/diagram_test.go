package record

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

var updateDocs = flag.Bool("update", false, "write the diagram of the states into states.md")

const (
	stateDiagramFile   = "../states.md"
	diagramStartMarker = "<!-- states: written by go test ./internal/control/release/record -run TestStateDiagram -update -->"
	diagramEndMarker   = "<!-- end of states -->"
)

// diagramPlan has every kind of step: with a hold time, with a manual start of the next step, and
// with both.
const diagramPlan = `
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
drain: {steps: [25], hold: 1m}
deploy: {manual: true}
ramp: {steps: [1, 50], hold: 1m, manual: true}
verify: {manual: true}
balance: {steps: [25], hold: 10s}
`

// edge is a change from one status to another.
type edge struct{ from, to Status }

// exploredStates contains all transitions that a release can make.
type exploredStates struct {
	edges       map[edge][]Input
	legalInputs map[plan.Phase][]Input // inputs that an operator may give in some state of the phase
}

func exploreStates(t *testing.T) exploredStates {
	t.Helper()
	p, err := plan.Parse(diagramPlan)
	if err != nil {
		t.Fatal(err)
	}
	m, conditions := New(p), allConditions(t)
	all := append([]Input{Done, Fail, Elapsed, GateBad, Ask, AbortTooLate, Witness, Dismiss, Suspend, Abandon}, OperatorInputs...)
	x := exploredStates{edges: map[edge][]Input{}, legalInputs: map[plan.Phase][]Input{}}
	seen := map[State]bool{}
	for queue := []State{m.Begin()}; len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		if seen[s] {
			continue
		}
		seen[s] = true
		var phase plan.Phase // none after the end
		if !s.Over() {
			phase = m.Step(s).Phase
		}
		for _, c := range conditions {
			for _, in := range all {
				if next, err := m.Next(s, in, c); err == nil {
					x.add(s, phase, in, next)
					queue = append(queue, next)
				}
			}
		}
	}
	return x
}

// allConditions returns each combination of the fields of [Conditions].
func allConditions(t *testing.T) []Conditions {
	t.Helper()
	all := []Conditions{{}}
	for field := range reflect.TypeFor[Conditions]().Fields() {
		var values []any
		switch reflect.Zero(field.Type).Interface().(type) {
		case bool:
			values = []any{true}
		case RollbackWay:
			values = []any{byAbort, restoreSecond, restoreFirst}
		case func(plan.Step) bool:
			values = []any{func(s plan.Step) bool { return s.Kind == plan.Share && s.Phase == plan.Ramping }}
		default:
			t.Fatalf("list the values of Conditions.%s here", field.Name)
		}
		for _, c := range slices.Clone(all) {
			for _, v := range values {
				reflect.ValueOf(&c).Elem().FieldByIndex(field.Index).Set(reflect.ValueOf(v))
				all = append(all, c)
			}
		}
	}
	return all
}

// add records one transition. phase is that of from.
func (x exploredStates) add(from State, phase plan.Phase, in Input, to State) {
	e := edge{from.Status, to.Status}
	if !slices.Contains(x.edges[e], in) {
		x.edges[e] = append(x.edges[e], in)
	}
	if slices.Contains(OperatorInputs, in) && !from.isInAbort() && !slices.Contains(x.legalInputs[phase], in) {
		x.legalInputs[phase] = append(x.legalInputs[phase], in)
	}
}

// renderMermaid draws the transitions. Inputs from operators are in capitals.
func (x exploredStates) renderMermaid() string {
	var lines []string
	for e, inputs := range x.edges {
		slices.Sort(inputs)
		var names []string
		for _, in := range inputs {
			name := string(in)
			if slices.Contains(OperatorInputs, in) {
				name = strings.ToUpper(name)
			}
			names = append(names, name)
		}
		lines = append(lines, fmt.Sprintf("    %s --> %s: %s", mermaidNodeName(e.from), mermaidNodeName(e.to), strings.Join(names, ", ")))
	}
	slices.Sort(lines)
	return "stateDiagram-v2\n    [*] --> running\n" + strings.Join(lines, "\n") +
		fmt.Sprintf("\n    %s --> [*]\n    %s --> [*]\n", mermaidNodeName(Completed), mermaidNodeName(GivenUp))
}

// mermaidNodeName returns the status in the form that mermaid accepts as a name.
func mermaidNodeName(s Status) string { return strings.ReplaceAll(string(s), "-", "_") }

// renderInputTable lists the inputs that operators may give in each phase.
func (x exploredStates) renderInputTable() string {
	var b strings.Builder
	b.WriteString("| phase |")
	for _, in := range OperatorInputs {
		fmt.Fprintf(&b, " %s |", in)
	}
	b.WriteString("\n|---|" + strings.Repeat("---|", len(OperatorInputs)) + "\n")
	for _, phase := range []plan.Phase{
		plan.Draining, plan.Deploying, plan.Ramping, plan.Verifying, plan.Redeploying, plan.Balancing, plan.Restoring, plan.Switching, plan.Returning,
	} {
		fmt.Fprintf(&b, "| %s |", phase)
		for _, in := range OperatorInputs {
			mark := " |"
			if slices.Contains(x.legalInputs[phase], in) {
				mark = " yes |"
			}
			b.WriteString(mark)
		}
		b.WriteString("\n")
	}
	return b.String()
}

// TestStateDiagramIsUpToDate checks that the diagram in the documentation matches the machine.
func TestStateDiagramIsUpToDate(t *testing.T) {
	tier.Slow(t)
	x := exploreStates(t)
	want := diagramStartMarker + "\n\n```mermaid\n" + x.renderMermaid() + "```\n\n" + x.renderInputTable() + "\n" + diagramEndMarker
	text, err := os.ReadFile(stateDiagramFile)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(text), diagramStartMarker)
	_, after, closed := strings.Cut(rest, diagramEndMarker)
	if !ok || !closed {
		t.Fatalf("%s: want the lines %q and %q", stateDiagramFile, diagramStartMarker, diagramEndMarker)
	}
	if now := before + want + after; now != string(text) {
		if !*updateDocs {
			t.Fatalf("%s is out of date: go test ./internal/control/release/record -run TestStateDiagram -update", stateDiagramFile)
		}
		if err := os.WriteFile(stateDiagramFile, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
