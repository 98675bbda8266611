package release

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/steps"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCheckDeployment(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("plain.sh", []byte("exit 1"), 0o600); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		"./deploy.sh v2": "./deploy.sh cannot be executed", "./plain.sh": "chmod +x", "sh deploy.sh": "script is missing", "no-such-program x": "not in PATH",
		"sh plain.sh": "<nil>", "cd app && ./deploy.sh": "<nil>", "A=b ./deploy.sh": "<nil>", "$TOOLS/deploy.sh": "<nil>", "sh -c false": "<nil>", "for s in a; do :; done": "<nil>",
	} {
		if got := fmt.Sprint(steps.CheckDeployment(t.Context(), plan.Deploy{Command: command})); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", command, got, want)
		}
	}
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the check has sent a request") }))
	d := plan.Deploy{URL: server.URL + "/?token=secret"}
	if err := steps.CheckDeployment(t.Context(), d); err != nil {
		t.Error(err)
	}
	server.Close()
	if err := steps.CheckDeployment(t.Context(), d); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want an error without the token", err)
	}
}

func TestPreviewNamesWhatCallersLose(t *testing.T) {
	rec := &record.Record{Facts: record.Facts{Differences: []difference.Difference{
		{Change: "added", Kind: "interface", Name: message.Text("shop.Coupons")}, {Change: "added", Kind: "method", Name: message.Text("shop.Orders.Cancel")}, {Change: "added", Kind: "job", Name: message.Text("sweep")},
	}}}
	section, _ := json.Marshal(inventory.Inventory{References: []string{"shop.Coupons"}})
	sections := map[string][]json.RawMessage{inventory.Section: {section}}
	got := describeLosses(rec, &sdk.Channel{Services: []string{"order"}}, []sdk.Report{
		{Identity: sdk.Identity{Service: "gateway"}, Sections: sections}, {Identity: sdk.Identity{Service: "order", Color: sdk.Blue}, Sections: sections},
	})
	want := []string{"the old code does not have interface shop.Coupons; calls from gateway to it will fail", "the old code does not have method shop.Orders.Cancel"}
	if !slices.EqualFunc(got, want, func(m message.Message, text string) bool { return m.String() == text }) {
		t.Errorf("got %q, want %q", got, want)
	}
}
