package registry

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWrongVersionHasTheLowestWeight(t *testing.T) {
	rules := sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{{
		Name: "c", State: sdk.Active, Services: []string{"order"}, Share: sdk.Both(1), Stage: sdk.Both(sdk.Full),
		Versions: &sdk.PerColor[map[string]string]{Green: map[string]string{"order": "v1"}},
	}})
	for version, weights := range map[string][2]int{"v1": {100, 100}, sdk.Guarded: {100, 100}, "v2": {1, 0}} {
		want := State{Governed: true, Enabled: true, Weight: weights[0], MetaWeight: weights[1]}
		if got := Wanted(rules, sdk.Identity{Service: "order", Color: sdk.Green, Version: version}, FullWeight); got != want {
			t.Errorf("version %s: got %s, want %s", version, got, want)
		}
	}
}
