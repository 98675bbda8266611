package render

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/control/web/internal/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCallGraphMarksTheServiceThatFails(t *testing.T) {
	status := &store.Status{Processes: make([]store.Process, 1)}
	status.Processes[0].Service, status.Processes[0].Color = "payment", sdk.Blue
	for name, c := range map[string]struct {
		failed   float64
		findings []gate.Finding
		want     string
	}{
		"few failures": {0.01, nil, "gateway: order: payment: "},
		"an outage":    {0.5, nil, "gateway: order:affected payment:fails "},
		"a suspicion":  {0, []gate.Finding{{Service: "order", State: gate.Undecided}}, "gateway: order: payment: "},
		"slow code":    {0, []gate.Finding{{Service: "order", State: gate.Worse, Limit: 1}}, "gateway: order:worse payment: "},
		"after an abort": {
			0, []gate.Finding{{Service: "order", State: gate.Worse}, {Service: "gateway", State: gate.Worse, IsPassedOn: true}}, "gateway:affected order:fails payment: ",
		},
	} {
		load := sdk.Both(gate.Load{Rate: 10, Failed: c.failed})
		graph := newCallsView(&state.Channel{
			Doc: checkoutChannel, Board: &view.Board{Status: status, Health: &gate.Health{Findings: c.findings}},
			Calls: state.Calls{{"gateway", "order"}: load, {"order", "payment"}: load},
		}, state.Result[state.Traffic]{Value: state.Traffic{Edges: []state.Edge{{From: "order", To: "payment", Crossed: 1}}}})
		var got []byte
		for _, n := range graph.Nodes {
			got = fmt.Appendf(got, "%s:%s ", n.Name, n.Mark)
		}
		if string(got) != c.want || graph.EdgeCount != 2 || graph.CrossColorEdgeCount != 1 {
			t.Errorf("%s: got %q and %+v, want %q and two edges, one with cross-colour calls", name, got, graph.Edges, c.want)
		}
	}
}

func TestCallGraphBlamesAServiceWithoutProcesses(t *testing.T) {
	got := markFaults(&state.Channel{
		Doc: checkoutChannel, Board: &view.Board{Status: &store.Status{}},
		Calls: state.Calls{{"gateway", "order"}: sdk.Both(gate.Load{Rate: 10, Failed: 1}), {"order", "payment"}: {}},
	})
	if got["payment"] != markFails || got["order"] != markAffected {
		t.Errorf("got %v, want payment as the cause", got)
	}
}
