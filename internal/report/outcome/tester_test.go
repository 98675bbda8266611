package outcome

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func newTestedChannel(limit Limit) (*Recorder, *Channel) {
	r := &Recorder{}
	r.Sample(time.Unix(0, 0), []Release{{Channel: "shop", IsMember: true, Limit: limit}})
	return r, r.Channel("shop")
}

func reportedTotals(t *testing.T, c *Channel) Totals {
	t.Helper()
	totals, err := ParseTotals(c.TotalsText(time.Unix(1, 0), 0, 0))
	if err != nil {
		t.Fatal(err)
	}
	return totals
}

func TestTestersOnlyMarkOperationsAsTried(t *testing.T) {
	r, c := newTestedChannel(Limit{Bytes: 1000, IsBrief: true})
	for _, request := range []Request{
		{Route: "/pay", HasFailed: true}, {Route: "/pay"}, {Route: "/pay", HasFailed: true}, {Route: "/payout", HasFailed: true}, {Route: "/admin", Code: "401"},
	} {
		request.Key = Key{Kind: Entry, Color: 1}
		c.CountTest(&request)
	}
	got, want := reportedTotals(t, c), []Test{{Key{Call, 1, "/pay"}, true}, {Key{Call, 1, "/payout"}, false}}
	if !slices.Equal(got.Tests, want) || len(got.Operations) > 0 || r.Total() != 3 {
		t.Errorf("got %+v and %d reasons to report, want only %v and 3", got, r.Total(), want)
	}
	if n := testing.AllocsPerRun(10, func() { c.CountTest(&Request{Key: want[0].Key}) }); n > 0 {
		t.Errorf("got %g allocations for a known operation, want 0", n)
	}
	for _, isOut := range []bool{true, false} {
		r.Sample(time.Unix(1, 0), []Release{{Channel: "shop", IsMember: true, IsOut: [colorCount]bool{1: isOut}}})
	}
	if got := reportedTotals(t, c).Tests; len(got) > 0 {
		t.Errorf("got %v after a deployment, want no tests", got)
	}
}

func TestTestsDoNotDisplaceCountsOfUsers(t *testing.T) {
	_, c := newTestedChannel(Limit{Bytes: 1000})
	c.CountRequest(&Request{Key: Key{Call, 1, "Place"}})
	for i := range 2 * maxTotalledOperations {
		c.CountTest(&Request{Key: Key{Call, 1, fmt.Sprint("Method", i)}})
	}
	if got := reportedTotals(t, c); got.IsTruncated || got.Operations[0].Name != "Place" || len(got.Tests) == 0 || len(got.Text()) > 1000 {
		t.Errorf("got %+v, want Place and some tests in 1000 bytes", got)
	}
}
