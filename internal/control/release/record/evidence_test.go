package record

import (
	"maps"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

func TestHotfixKeepsOnlyGoodResultsOfTheSameVersions(t *testing.T) {
	begin := func(price string) *Record {
		rec, _ := renderBegun(t, planHead+"deploy: {command: x, versions: {cart: 2, wallet: 2, tax: 2, price: "+price+"}}\n", "")
		rec.Facts.Before = map[string]string{"cart": "1", "wallet": "1", "tax": "1", "price": "1", "auth": "1"}
		return rec
	}
	healthy, tried := Result{Verdict: verdict.Healthy, Calls: 900, Failed: 1}, Result{Verdict: verdict.Undecided, Calls: 9}
	train, fix, secondFix := begin("2"), begin("3"), begin("4")
	train.Facts.Results = map[string]Result{
		"cart": healthy, "price": healthy, "auth": healthy, "wallet": tried, "tax": {Verdict: verdict.Undecided, Calls: 9, Failed: 1},
	}
	fix.inheritVersions(train)
	want := map[string]ramp.Evidence{"cart": {IsHealthy: true, Requests: 900}, "wallet": {Requests: 9}}
	if got := fix.Facts.Inherited.Evidence; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	fix.Facts.Results = map[string]Result{"cart": {Verdict: verdict.Worse, Calls: 50}, "wallet": tried}
	secondFix.inheritVersions(fix)
	want = map[string]ramp.Evidence{"wallet": {Requests: 18}}
	if got := secondFix.Facts.Inherited.Evidence; !maps.Equal(got, want) {
		t.Errorf("after a second fix: got %v, want %v", got, want)
	}
}
