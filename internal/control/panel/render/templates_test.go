package render

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/test/templatetest"
)

func TestAllBranchesOfTemplatesFitTheirData(t *testing.T) {
	views, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	templatetest.Check(t, views["en"].Templates, map[string]any{
		"problem": &state.Snapshot{}, "abort": summaryView{}, "now": tableData[summaryView]{}, "now-row": &timeline.Timeline{}, "times": &record.StepTime{}, "differences": []difference.Difference{},
		"versions": tableData[ServicesView]{}, "versions-row": serviceRow{}, "steps": []phaseView{}, "compare": compareView{}, "gates": gatesView{}, "converged": convergenceView{}, "calls": callsView{}, "log": []timeline.Event{},
		"board": tableData[boardView]{}, "board-row": boardRow{}, "channels": tableData[channelsView]{}, "channels-row": channelRow{},
		"messages": tableData[sourceView]{}, "messages-row": subscriptionRow{}, "jobs": tableData[sourceView]{}, "jobs-row": jobRow{},
	})
}
