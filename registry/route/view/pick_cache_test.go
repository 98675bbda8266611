package view

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A view with cached results returns the same as a new view.
func TestCachedPicksEqualUncachedPicks(t *testing.T) {
	var all []*sdk.Rules
	for revision := range int64(3) {
		for _, stage := range []sdk.PerColor[sdk.Stage]{sdk.Both(sdk.Full), {Blue: sdk.Out, Green: sdk.Full}} {
			ch := channel("checkout", "order")
			ch.Revision, ch.Stage, ch.WhenEmpty = revision+1, stage, []sdk.WhenEmpty{sdk.UseOther, sdk.Fail}[revision%2]
			ch.Share = sdk.PerColor[int]{Green: 1}
			all = append(all, rules(ch))
		}
	}
	property.Check(t, func(t *rapid.T) {
		instances := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"order/blue/1", "order/blue/2", "order/green/1", "order//1", "stock/blue/1"}), 1, 5, rapid.ID[string]).Draw(t, "instances")
		v := New(instances, classify)
		color := rapid.SampledFrom([]sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green})
		decision := func(name string) sdk.Decision {
			return sdk.Decision{
				Channel: rapid.SampledFrom([]string{"checkout", "other"}).Draw(t, name), Color: color.Draw(t, name), Revision: rapid.Int64Range(1, 4).Draw(t, name),
				Reason: rapid.SampledFrom([]sdk.Reason{sdk.Carried, sdk.ByShare}).Draw(t, name),
			}
		}
		for range 20 {
			caller := sdk.Caller{Service: rapid.SampledFrom([]string{"gateway", "order"}).Draw(t, "caller"), Color: color.Draw(t, "own"), Converged: rapid.Bool().Draw(t, "converged")}
			request, keep := sdk.Request{Seed: sdk.Seed(rapid.Uint32().Draw(t, "seed"))}, sdk.Decision{}
			if rapid.Bool().Draw(t, "carries") {
				request.Carried = []sdk.Decision{decision("carried")}
			}
			if rapid.Bool().Draw(t, "again") {
				keep = decision("keep")
			}
			r := rapid.SampledFrom(all).Draw(t, "rules")
			if got, want := v.Pick(r, caller, request, keep), New(instances, classify).Pick(r, caller, request, keep); !reflect.DeepEqual(got, want) {
				t.Fatalf("asked before: %+v, new: %+v", got, want)
			}
		}
	})
}
