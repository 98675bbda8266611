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
		type question struct {
			rules   *sdk.Rules
			caller  sdk.Caller
			request sdk.Request
			keep    sdk.Decision
		}
		draws := []func(*question){
			func(q *question) { q.rules = rapid.SampledFrom(all).Draw(t, "rules") },
			func(q *question) {
				q.caller.Service = rapid.SampledFrom([]string{"gateway", "order"}).Draw(t, "caller")
			},
			func(q *question) { q.caller.Color = color.Draw(t, "own") },
			func(q *question) { q.caller.Lane = rapid.SampledFrom([]string{"", "test"}).Draw(t, "lane") },
			func(q *question) { q.caller.Converged = rapid.Bool().Draw(t, "converged") },
			func(q *question) { q.request.Seed = sdk.Seed(rapid.Uint32().Draw(t, "seed")) },
			func(q *question) {
				q.request.Carried = []sdk.Decision{decision("carried")}[:rapid.IntRange(0, 1).Draw(t, "carries")]
			},
			func(q *question) { q.keep = rapid.SampledFrom([]sdk.Decision{{}, decision("keep")}).Draw(t, "again") },
		}
		for range 50 {
			var first question
			for _, draw := range draws {
				draw(&first)
			}
			for _, draw := range draws { // a question that differs in more than one part would rarely meet the cache
				q := first
				draw(&q)
				v.Pick(first.rules, first.caller, first.request, first.keep)
				got := v.Pick(q.rules, q.caller, q.request, q.keep)
				if want := New(instances, classify).Pick(q.rules, q.caller, q.request, q.keep); !reflect.DeepEqual(got, want) {
					t.Fatalf("asked before: %+v, new: %+v", got, want)
				}
			}
		}
	})
}
