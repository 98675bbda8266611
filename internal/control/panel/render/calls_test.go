package render

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCallGraphMarksTheServiceThatFails(t *testing.T) {
	st := &store.Status{Processes: make([]store.Process, 1)}
	st.Processes[0].Service, st.Processes[0].Color = "payment", sdk.Blue
	for name, c := range map[string]struct {
		failed   float64
		findings []verdict.Finding
		want     string
	}{
		"few failures": {0.01, nil, "gateway: order: payment: "},
		"an outage":    {0.5, nil, "gateway: order:affected payment:fails "},
		"a suspicion":  {0, []verdict.Finding{{Service: "order", State: verdict.Undecided}}, "gateway: order: payment: "},
		"slow code":    {0, []verdict.Finding{{Service: "order", State: verdict.Worse, Limit: 1}}, "gateway: order:worse payment: "},
		"after an abort": {
			0, []verdict.Finding{{Service: "order", State: verdict.Worse}, {Service: "gateway", State: verdict.Worse, IsPassedOn: true}}, "gateway:affected order:fails payment: ",
		},
	} {
		load := sdk.Both(verdict.Load{Rate: 10, Failed: c.failed})
		graph := newCallsView(&state.Channel{
			Doc: checkoutChannel, Board: &status.Board{Status: st, Health: &verdict.Health{Findings: c.findings}},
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
		Doc: checkoutChannel, Board: &status.Board{Status: &store.Status{}},
		Calls: state.Calls{{"gateway", "order"}: sdk.Both(verdict.Load{Rate: 10, Failed: 1}), {"order", "payment"}: {}},
	})
	if got["payment"] != markFails || got["order"] != markAffected {
		t.Errorf("got %v, want payment as the cause", got)
	}
}
