package state

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// The names of the metrics that can come from other sources than the reports of the processes. The
// backlog always comes from the brokers; the others come from [Sources.Loads] if it has them.
const (
	MetricRate    = "rate"
	MetricFailed  = "failed"
	MetricP50     = "p50"
	MetricP99     = "p99"
	MetricBacklog = "backlog"
)

// ExternalLoads contains the result of [Sources.Loads].
type ExternalLoads struct {
	measuredAt time.Time
	problem    error
	services   map[string]sdk.PerColor[ServiceLoad]
}

// maxExternalLoadAge is the age after which the reports replace external loads. A slow source can have
// results that are older.
const maxExternalLoadAge = time.Minute

// recentExternalLoads returns the external loads unless they are too old.
func recentExternalLoads(f Result[map[string]sdk.PerColor[ServiceLoad]], now time.Time) ExternalLoads {
	if now.Sub(f.ReadAt) > maxExternalLoadAge {
		return ExternalLoads{}
	}
	return ExternalLoads{f.ReadAt, f.Problem, f.Value}
}

// LoadSource tells which values of a [LoadSample] are external loads. All others come from the reports.
type LoadSource struct {
	MeasuredAt       time.Time
	Problem          error      // why external loads are missing
	ExternalMetrics  [][]string // names of the metrics by row; row 0 has those of all services
	ExternalServices int        // services with at least one measured value
}

// replaceReportedLoads replaces the reported loads of the channel's services with the external ones, and returns the
// source of the values. Row 0 keeps the values of the reports, because a sum over services would count
// a request several times.
func (l ExternalLoads) replaceReportedLoads(ch *sdk.Channel, rows []sdk.PerColor[Load]) LoadSource {
	from := LoadSource{MeasuredAt: l.measuredAt, Problem: l.problem, ExternalMetrics: make([][]string, len(rows))}
	for i, service := range ch.Services {
		if from.ExternalMetrics[i+1] = replaceServiceLoad(&rows[i+1], l.services[service]); len(from.ExternalMetrics[i+1]) > 0 {
			from.ExternalServices++
		}
	}
	for _, name := range []string{MetricRate, MetricFailed, MetricP50, MetricP99} {
		if slices.ContainsFunc(from.ExternalMetrics, func(names []string) bool { return slices.Contains(names, name) }) {
			from.ExternalMetrics[0] = append(from.ExternalMetrics[0], name)
		}
	}
	return from
}

// replaceServiceLoad sets the measured values of a service and returns the names of their metrics. Both
// colours always have the same source, because two sources count and time requests differently. So
// it leaves out a metric that is known for only one colour.
func replaceServiceLoad(row *sdk.PerColor[Load], is sdk.PerColor[ServiceLoad]) (names []string) {
	blue, green := is.Blue, is.Green
	if blue.Requests > 0 && green.Requests > 0 {
		names, row.Blue.RequestRate, row.Green.RequestRate = append(names, MetricRate), blue.Requests, green.Requests
		if blue.Failed > 0 || green.Failed > 0 { // a counter exists only after the first failure
			names, row.Blue.FailureRatio, row.Green.FailureRatio = append(names, MetricFailed), min(1, blue.Failed/blue.Requests), min(1, green.Failed/green.Requests)
		}
	}
	if blue.P50 > 0 && green.P50 > 0 {
		names, row.Blue.P50, row.Green.P50 = append(names, MetricP50), blue.P50.Seconds(), green.P50.Seconds()
	}
	if blue.P99 > 0 && green.P99 > 0 {
		names, row.Blue.P99, row.Green.P99 = append(names, MetricP99), blue.P99.Seconds(), green.P99.Seconds()
	}
	return names
}
