package preview

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func workerReport(service string, color sdk.Color, groups string) sdk.Report {
	return sdk.Report{
		Identity: sdk.Identity{Service: service, Color: color}, Caps: []string{inventory.Section},
		Sections: map[string][]json.RawMessage{inventory.Section: {[]byte(`{"groups": {` + groups + `}}`)}},
	}
}

func lookAtWorkers(t *testing.T, reports ...sdk.Report) *Forecast {
	t.Helper()
	p, err := plan.Parse(`{apiVersion: bluegreen/v1, channel: shop, release: r, first: blue, deploy: {command: x}, ramp: {steps: [1, 25, 90], hold: 0s},
		messages: {ramp: true, except: [order worker:audit]}}`)
	if err != nil {
		t.Fatal(err)
	}
	f, err := lookAt(p, newEstate(newIdleChannel(p, []string{"order"}), reports...))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestPartOfAWorker(t *testing.T) {
	const mail = `"worker:mail": {"divides": true}`
	for _, c := range []struct {
		perColor     int
		groups, want string
	}{
		{1, mail, "order worker:mail: about 50% from step 5 (1 of 2 loops), all from step 8; its messages do not keep their colour"},
		{10, mail, "about 9% from step 5 (1 of 11 loops), about 23% from step 6 (3 of 13 loops), about 50% from step 7 (10 of 20 loops), all from step 8"},
		{2, `"worker:audit": {"divides": true}`, "nothing during the ramp (messages.ramp is off for it), about 50% from step 9 (2 of 4 loops), all from step 11"},
		{1, `"worker:prices": {"broadcast": true}`, "order worker:prices: runs in every process from step 4"},
	} {
		f := lookAtWorkers(t, slices.Repeat([]sdk.Report{workerReport("order", sdk.Blue, c.groups), workerReport("order", sdk.Green, c.groups)}, c.perColor)...)
		if got := fmt.Sprint(f.Work, f.Risks); !strings.Contains(got, c.want) || strings.Contains(got, "migrate") {
			t.Errorf("got %s, want %q in it, and no migration", got, c.want)
		}
	}
}

func TestWorkersOfTwoServicesDiffer(t *testing.T) {
	const mail = `"worker:mail": {}`
	c := difference.Compare(&sdk.Channel{Services: []string{"order", "stock"}}, []sdk.Report{
		workerReport("order", sdk.Blue, mail), workerReport("order", sdk.Green, ""), workerReport("stock", sdk.Blue, mail), workerReport("stock", sdk.Green, mail),
	}, nil)
	if got, want := fmt.Sprint(c.List(sdk.Blue), c.MissingParts().Green.Groups), "[order: added group worker:mail] [order/worker:mail]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
