package account

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run/internal/record"
	"github.com/bluegreen-go/bluegreen/control/timeline"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCauseOfAFaultComesFirstAndOutlastsTheComparison(t *testing.T) {
	p, err := plan.Parse("{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x, versions: {auth: 2, order: 2, stock: 2}}}")
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.Facts.Before = map[string]string{"auth": "1", "mail": "1", "order": "1", "stock": "1", "web": "1"}
	failing := gate.Operation{Service: "stock", Requests: sdk.PerColor[int64]{Blue: 7, Green: 90}, Failed: sdk.PerColor[int64]{Blue: 6}}
	rec.RecordResults(&gate.Health{
		New: sdk.Blue, Operations: []gate.Operation{failing, failing},
		Services: map[string]gate.State{"auth": gate.NoEvidence, "mail": gate.Healthy, "order": gate.Worse, "stock": gate.Worse, "web": gate.Worse},
		Findings: []gate.Finding{{Service: "stock"}, {Service: "order", IsPassedOn: true}, {Service: "web", IsPassedOn: true}},
	})
	table := Of(rec, timeline.Input{Health: &gate.Health{New: sdk.Green}}).Services
	var got []string
	for _, s := range table.Rows {
		got = append(got, fmt.Sprintf("%s %d/%d %s", s.Name, s.Failed, s.Calls, s.Note))
	}
	want := []string{"stock 12/14 ", "order 0/0 passes a fault on", "web 0/0 unchanged; passes a fault on", "auth 0/0 "}
	if !slices.Equal(got, want) || !strings.Contains(table.Advice.String(), "without stock") {
		t.Errorf("got %q and the advice %q, want %q", got, table.Advice, want)
	}
}
