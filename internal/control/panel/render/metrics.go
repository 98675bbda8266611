package render

import (
	"cmp"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

// metric is a value that is compared between the colours.
type metric struct {
	name           string // key of its text
	value          func(state.Load) float64
	format         func(float64) string
	minAxisMaximum float64 // smallest value for the top of its chart
}

// comparedMetrics returns the compared figures in display order.
func comparedMetrics() []metric {
	return []metric{
		{state.MetricRate, func(l state.Load) float64 { return l.RequestRate }, formatRate, 1},
		{state.MetricFailed, func(l state.Load) float64 { return l.FailureRatio }, formatPercent, 0.01},
		{state.MetricP50, func(l state.Load) float64 { return l.P50 }, formatSeconds, 0.001},
		{state.MetricP99, func(l state.Load) float64 { return l.P99 }, formatSeconds, 0.001},
		{"logged", func(l state.Load) float64 { return l.ErrorLogRatio }, formatPercent, 0.01},
		{state.MetricBacklog, func(l state.Load) float64 { return l.Backlog }, formatCount, 10},
	}
}

// rankServices returns the rows of the services. Services in which the new code is worse come first,
// then those that the release changes, each with the busiest first. h may be nil.
func rankServices(m state.LoadSample, services []string, h *verdict.Health, released []timeline.Service) []int {
	rows := make([]int, 0, len(m.Rows))
	place, rate := make([]int, len(m.Rows)), make([]float64, len(m.Rows))
	for i := 1; i < len(m.Rows); i++ {
		rows, place[i] = append(rows, i), math.MaxInt
		if slices.ContainsFunc(released, func(s timeline.Service) bool { return s.Name == services[i-1] }) {
			place[i]--
		}
		if h != nil {
			if at := slices.IndexFunc(h.Findings, func(f verdict.Finding) bool { return f.Service == services[i-1] }); at >= 0 {
				place[i] = at
			}
		}
		rate[i] = state.ZeroIfNaN(m.Rows[i].Blue.RequestRate) + state.ZeroIfNaN(m.Rows[i].Green.RequestRate)
	}
	slices.SortStableFunc(rows, func(a, b int) int {
		return cmp.Or(cmp.Compare(place[a], place[b]), cmp.Compare(rate[b], rate[a]))
	})
	return rows
}
