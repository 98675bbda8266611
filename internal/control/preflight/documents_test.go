package preflight

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestEachChannelInTheWayIsNamedOnce(t *testing.T) {
	s := &Snapshot{Index: &sdk.Index{Owners: map[string]string{"order": "sales", "web": "sales", "stock": "warehouse", "mail": "joint"}}}
	var got []string
	for _, f := range findClaimedServices(s, &Channel{Channel: &sdk.Channel{Name: "joint", Services: []string{"mail", "order", "price", "stock", "web"}}}) {
		got = append(got, f.Text.String())
	}
	if want := []string{"service order is claimed by channel sales", "service stock is claimed by channel warehouse"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
