package mq

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// A retest during the drain of the old code gives it a share at stage consuming.
func TestEachColorWithAShareRunsARampedBaseGroup(t *testing.T) {
	for _, color := range sdk.Colors {
		for share, want := range []bool{false, true} {
			rules := sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{{
				Name: "shop", State: sdk.Active, Services: []string{"order"}, WorkRamp: &sdk.WorkRamp{Color: sdk.Blue, Groups: []string{"order/stock"}},
				Stage: sdk.Both(sdk.Full).With(color, sdk.Consuming), Share: sdk.Both(9).With(color, share),
			}})
			if got := GroupsToRun(rules, sdk.Caller{Service: "order", Color: color}, &History{}, Subscription{"stock", "orders"}).Has(sdk.Neutral); got != want {
				t.Errorf("%s with share %d: got %t, want %t", color, share, got, want)
			}
		}
	}
}
