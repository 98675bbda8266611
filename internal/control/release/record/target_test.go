package record

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestRestoreOfALostServiceWaitsForNoAddedOne(t *testing.T) {
	rec, _ := renderBegun(t, planHead+"deploy: {command: x}\nadd: [points]\n", "")
	rec.Code.Green.Unknown = []string{"order"}
	calls := rec.Deployments(&sdk.Channel{Services: []string{"order", "points"}}, sdk.Green)
	if len(calls) != 1 || !slices.Equal(calls[0].Services, []string{"order"}) {
		t.Fatalf("got the calls %+v, want one for order", calls)
	}
	if got := rec.DeploymentTarget(calls[0]).Absent; !slices.Equal(got, []string{"points"}) {
		t.Errorf("got the absent services %q, want points", got)
	}
}
