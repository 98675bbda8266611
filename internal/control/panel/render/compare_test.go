package render

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var checkoutChannel = &sdk.Channel{
	Name: "checkout", State: sdk.Active, Services: []string{"payment", "order"}, Share: sdk.Both(1),
	Release: sdk.Release{ID: "r1", Stable: sdk.Green},
}

// The comparison shows the backlog of each colour. Services without a known one have a dash.
func TestComparisonShowsBacklogs(t *testing.T) {
	all, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(1000, 0)
	c := &state.Channel{Doc: checkoutChannel, Backlogs: state.Backlogs{"order": {MeasuredAt: now, Messages: sdk.PerColor[float64]{Blue: 3, Green: 1204}}}}
	var h state.LoadHistory
	h.Record(now, checkoutChannel, nil, c.Backlogs, state.ExternalLoads{})
	c.Loads = h.Samples
	got := all["en"].newCompareView(c, "")
	column := slices.Index(got.Columns, "message backlog")
	if column < 0 || !got.BacklogMeasuredAt.Equal(now) {
		t.Fatalf("columns %q, read at %v", got.Columns, got.BacklogMeasuredAt)
	}
	cells := map[string]sdk.PerColor[string]{}
	for _, row := range got.Rows {
		cells[row.Service] = row.Cells[column]
	}
	if cells["order"] != (sdk.PerColor[string]{Blue: "3", Green: "1204"}) || cells["payment"] != sdk.Both("–") {
		t.Errorf("got %v", cells)
	}
	h = state.LoadHistory{}
	h.Record(now, checkoutChannel, nil, nil, state.ExternalLoads{})
	for _, known := range []state.Backlogs{nil, {}} {
		got := all["en"].newCompareView(&state.Channel{Doc: checkoutChannel, Loads: h.Samples, Backlogs: known}, "")
		if misses := strings.Contains(got.MissingMetrics, "message backlog"); misses != (known != nil) {
			t.Errorf("brokers %t: missing %q", known != nil, got.MissingMetrics)
		}
	}
}

func TestChartsMarkTheBaselineAndAddedShares(t *testing.T) {
	all, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	backend := store.NewMemory()
	backend.Put(catalog.Release+"checkout", `{apiVersion: bluegreen/v1, channel: checkout, state: {status: running, at: 1},
  plan: "{apiVersion: bluegreen/v1, channel: checkout, release: r1, first: blue, deploy: {manual: true}}",
  log: [{}, {at: 1970-01-01T00:16:40Z, input: shift, why: load test}],
  watch: {baseline: [{service: order, of: requests, ended: 1000, failed: 5, rate: 40}]}}`)
	c := &state.Channel{Doc: checkoutChannel, Loads: []state.LoadSample{{Time: time.Unix(1000, 0), Rows: make([]sdk.PerColor[state.Load], 3)}}}
	if c.Release, err = release.NewRunner(store.New(backend)).Get(t.Context(), "checkout"); err != nil {
		t.Fatal(err)
	}
	got, want := all["en"].newCompareView(c, "order").Charts[2], chartCurve{"baseline", fmt.Sprintf("M%d %dH%d", chartLeft, chartY(0.5), chartRight)}
	if !slices.Contains(got.Curves, want) || !slices.Equal(got.StepMarks, []chartMark{{chartLeft, "load test"}}) {
		t.Errorf("got %+v, want a line at half a percent of failures, and a mark", got)
	}
}

func TestCurveBridgesShortGaps(t *testing.T) {
	begin := time.Unix(1000, 0)
	a := newTimeAxis(&state.Channel{Loads: []state.LoadSample{{Time: begin}, {Time: begin.Add(10 * time.Minute)}}})
	values := map[int]float64{0: 0, 1: 0.5, 3: 1, 10: 2}
	got := a.curvePath(11, 1, func(minute int) (time.Time, float64) {
		v, ok := values[minute]
		if !ok {
			v = math.NaN()
		}
		return begin.Add(time.Duration(minute) * time.Minute), v
	})
	want := fmt.Sprintf("M%d %dh0L139 110M248 %dh0M%d %dh0", chartLeft, chartBottom, chartTop, chartRight, chartTop)
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCurveHasAGapWhileAColorIsDrained(t *testing.T) {
	a, values := timeAxis{begin: time.Unix(0, 0), end: time.Unix(10, 0)}, []float64{0, math.NaN(), 1}
	if got := a.curvePath(len(values), 1, func(i int) (time.Time, float64) { return time.Unix(int64(5*i), 0), values[i] }); strings.Contains(got, "L") {
		t.Errorf("got %s, want two dots", got)
	}
}
