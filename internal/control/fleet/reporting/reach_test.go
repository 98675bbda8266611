package reporting

import (
	"maps"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// company has a chain from the gateway to audit, a topic from order to mail, and two services without a link.
func company() []sdk.Report {
	return []sdk.Report{
		reportOf("gateway", `{"references":["order"]}`),
		withCensus(reportOf("order", `{"references":["shop.Stock:1.0"]}`), `{"facts":{"sends":["orders"]}}`),
		reportOf("stock", `{"interfaces":{"shop.Stock":null},"references":["audit"]}`),
		reportOf("audit", "{}"),
		reportOf("mail", `{"groups":{"mail":{"topics":{"orders":{}}}}}`),
		reportOf("search", "{}"),
		reportOf("unknown", ""),
	}
}

func TestNeighborsAreTheServicesThatGetWorkOfTheChannel(t *testing.T) {
	s := Scope{}.WithNeighbors([]string{"order"}, company(), map[string]int{"crashed": 7})
	if got, want := slices.Sorted(maps.Keys(s.Neighbors)), []string{"audit", "crashed", "mail", "stock"}; !slices.Equal(got, want) {
		t.Errorf("got the neighbours %q, want %q", got, want)
	}
	reach := ReadReach(company())
	for _, tt := range []struct{ among, want []string }{
		{[]string{"gateway", "order", "stock"}, []string{"stock"}},
		{[]string{"order", "search"}, []string{"order"}},
		{[]string{"mail"}, nil},
	} {
		if got := reach.SendersAmong(tt.among, "audit"); !slices.Equal(got, tt.want) {
			t.Errorf("among %q: got the senders %q, want %q", tt.among, got, tt.want)
		}
	}
}

func TestDocumentKeepsTheNeighborsOfOtherChannels(t *testing.T) {
	for _, size := range []int{4, 400} {
		ch, own := fleetOf(size, 2)
		all := append(company(), slices.Repeat([]sdk.Report{reportOf("audit", "{}")}, 599)...)
		scope := FindScope([]string{"order"}, []string{"audit", "search"}, nil, all).WithNeighbors([]string{"order"}, all, nil)
		ch.Reporting = Allot(ch, own, scope)
		got := ScopeOf(ch)
		if !maps.Equal(got.Neighbors, scope.Neighbors) || !got.IsOnlyNeighbor("audit") || got.IsOnlyNeighbor("stock") || got.HasNeighbor("search") {
			t.Errorf("%d processes: got %+v, want %+v", size, got, scope)
		}
		if highest := got.Neighbors["audit"]; highest != outcome.Ranks/witnessRatio || ch.Reporting.BriefBytes == 0 {
			t.Errorf("%d processes: got the rank %d and %d bytes for the other processes, want a sixth as witnesses and a limit", size, highest, ch.Reporting.BriefBytes)
		}
	}
}
