package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCauseOfAFaultComesFirstAndOutlastsTheComparison(t *testing.T) {
	p, err := plan.Parse("{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x, versions: {auth: 2, order: 2, stock: 2}}}")
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.Facts.Before = map[string]string{"auth": "1", "mail": "1", "order": "1", "stock": "1", "web": "1"}
	failing := verdict.Operation{Service: "stock", Requests: sdk.PerColor[int64]{Blue: 7, Green: 90}, Failed: sdk.PerColor[int64]{Blue: 6}}
	rec.RecordFindings(record.Done, record.Findings{Health: &verdict.Health{
		New: sdk.Blue, Operations: []verdict.Operation{failing, failing},
		Services: map[string]verdict.State{"auth": verdict.NoEvidence, "mail": verdict.Healthy, "order": verdict.Worse, "stock": verdict.Worse, "web": verdict.Worse},
		Findings: []verdict.Finding{{Service: "stock"}, {Service: "order", IsPassedOn: true}, {Service: "web", IsPassedOn: true}},
	}})
	table := Of(rec, Input{Health: &verdict.Health{New: sdk.Green}}).Services
	var got []string
	for _, s := range table.Rows {
		got = append(got, fmt.Sprintf("%s %d/%d %s", s.Name, s.Failed, s.Calls, s.Note))
	}
	want := []string{"stock 12/14 ", "order 0/0 passes a fault on", "web 0/0 unchanged; passes a fault on", "auth 0/0 "}
	if !slices.Equal(got, want) || !strings.Contains(table.Advice.String(), "without stock") {
		t.Errorf("got %q and the advice %q, want %q", got, table.Advice, want)
	}
}

func TestUntriedWorkOutlastsTheComparisonWithinALimit(t *testing.T) {
	p, err := plan.Parse("{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x, versions: {order: 2, risk: 2, wallet: 2}}}")
	if err != nil {
		t.Fatal(err)
	}
	rec := record.Begun(p, "", "")
	rec.Facts.Before = map[string]string{"auth": "1", "order": "1", "risk": "1", "wallet": "1"}
	h := &verdict.Health{
		New: sdk.Blue, Unchanged: []string{"auth"},
		Services: map[string]verdict.State{"auth": verdict.NoEvidence, "order": verdict.NoEvidence, "risk": verdict.NoEvidence, "wallet": verdict.Undecided},
		Operations: []verdict.Operation{
			{Service: "auth", Name: "Login", State: verdict.Untried},
			{Service: "risk", Name: "Check", State: verdict.Equal}, {Service: "risk", Name: "Block", State: verdict.Untried},
			{Service: "wallet", Name: "Pay", State: verdict.Failing, Requests: sdk.Both[int64](1)},
		},
	}
	for i := range 2000 {
		h.Operations = append(h.Operations, verdict.Operation{Service: "order", Name: fmt.Sprint("Method", i), State: verdict.Untried})
	}
	rec.RecordFindings(record.Done, record.Findings{Health: h})
	var got []string
	for _, s := range Of(rec, Input{}).Services.Rows {
		got = append(got, fmt.Sprintf("%s %s %d %t %s%s", s.Name, s.Verdict, s.Untried.Count(), s.Untried.More > 0, s.Failing, s.Note))
	}
	if want := []string{"wallet undecided 0 false Pay", "order untried 2000 true ", "risk no-evidence 1 false tried only by testers"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
