package counts

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestReadersOfOneSnapshotDecodeEachReportOnce(t *testing.T) {
	f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "order")
	for range 20 {
		f.SimulateSecond(10, func(c sdk.Color, seed uint32) {
			f.RandomProcess("order", c).Count(outcome.Call, "Place", c, seed, false, time.Millisecond)
		})
	}
	name, reports := f.Channel.Name, f.Reports()
	table := Read(name, reports)
	history, hasHistory := table.Processes[0].History()
	totals, hasTotals := table.Processes[0].Totals()
	if !hasHistory || !hasTotals {
		t.Fatalf("got a history: %t, and totals: %t; want both", hasHistory, hasTotals)
	}
	copied := table
	h, _ := copied.Processes[0].History()
	if sum, _ := copied.Processes[0].Totals(); h != history || sum != totals {
		t.Errorf("got the same history: %t, and the same totals: %t; want both", h == history, sum == totals)
	}
}

func TestUnreadablePartsAreEmpty(t *testing.T) {
	reports := []sdk.Report{{}, {Channels: []sdk.ChannelReport{{Channel: "shop", Outcomes: "?", Totals: "?"}}}}
	for i, p := range Read("shop", reports).Processes {
		h, hasHistory := p.History()
		if totals, hasTotals := p.Totals(); hasHistory || hasTotals || len(h.Streams)+len(totals.Operations) > 0 {
			t.Errorf("report %d: got %+v (%t) and %+v (%t), want nothing", i, h, hasHistory, totals, hasTotals)
		}
	}
}

func TestCallsAreFollowedInBothDirections(t *testing.T) {
	c := Calls{}
	for _, call := range [][2]string{{"gateway", "gateway"}, {"gateway", "order"}, {"order", "stock"}, {"stock", "order"}, {"stock", "pay"}} {
		c.Add(call[0], call[1])
	}
	for service, want := range map[string][2][]string{
		"gateway": {{"order", "pay", "stock"}, nil},
		"order":   {{"order", "pay", "stock"}, {"gateway", "stock"}},
		"pay":     {nil, {"gateway", "order", "stock"}},
	} {
		callees, callers := slices.Sorted(maps.Keys(c.Callees(service))), slices.Sorted(slices.Values(c.Callers(service)))
		if !slices.Equal(callees, want[0]) || !slices.Equal(callers, want[1]) {
			t.Errorf("%s: got the callees %q and the callers %q, want %q", service, callees, callers, want)
		}
	}
}
