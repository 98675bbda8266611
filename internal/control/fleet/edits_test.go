package fleet

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestFindEdits(t *testing.T) {
	const (
		plain  = `{"groups":{"G":["order.grpc","order.http"]},"addresses":["[fd00::1]:80"]}`
		edited = `{"edited":{"record":"order.http","address":"192.0.2.1:80"}}`
	)
	for _, c := range []struct {
		name, service, section string
		converged              int64
		listed                 []string
		want                   string
	}{
		{"reported", "order", edited, 3, nil, "restore order --record order.http --instance 192.0.2.1:80"},
		{"outside the channel", "stock", edited, 3, nil, ""},
		{"unlisted", "order", plain, 3, []string{"192.0.2.2:80"}, "restore order --record order.grpc,order.http --instance [fd00::1]:80"},
		{"listed", "order", plain, 3, []string{"fd00::1:80"}, ""},
		{"still starting", "order", plain, 0, []string{"192.0.2.2:80"}, ""},
		{"nothing is listed", "order", plain, 3, nil, ""},
	} {
		report := sdk.Report{
			Identity: sdk.Identity{Service: c.service, Color: sdk.Blue},
			Channels: []sdk.ChannelReport{{Channel: "shop", Revision: 3, Converged: c.converged}},
			Sections: map[string][]json.RawMessage{inventory.RecordsSection: {json.RawMessage(c.section)}},
		}
		ch := &sdk.Channel{Name: "shop", Revision: 3, Services: []string{"order"}}
		got := ""
		for _, edit := range FindEdits(ch, []sdk.Report{report}, map[string][]string{c.service: c.listed}) {
			_, got, _ = strings.Cut(edit.Remedy.String(), "bluegreen registry ")
		}
		if got != c.want {
			t.Errorf("%s: got the remedy %q, want %q", c.name, got, c.want)
		}
	}
}
