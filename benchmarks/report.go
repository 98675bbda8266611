package benchmarks

import (
	"fmt"
	"slices"
)

// Names of the arms. Plain and Again are identical, in separate processes. The difference between
// them is noise.
const (
	Plain   = "plain"
	Again   = "plain again"
	Idle    = "no active channel"
	Carried = "carried decision"
	Root    = "root of a request"
)

// Sample contains the cost per call of one arm in one round. Allocations and bytes are the minimum
// over small parts of the round, the time is the median.
type Sample struct {
	CallerAllocs   float64 `json:"callerAllocs"`
	ProviderAllocs float64 `json:"providerAllocs"`
	CallerBytes    float64 `json:"callerBytes"`
	ProviderBytes  float64 `json:"providerBytes"`
	CPUMicros      float64 `json:"cpuMicros"` // of both processes
	P50Micros      float64 `json:"p50Micros"`
}

// Report contains the raw results.
type Report struct {
	Go       string              `json:"go"`
	CPUs     int                 `json:"cpus"`
	Calls    int                 `json:"callsPerRound"`
	Arms     []string            `json:"arms"` // in the order of the table
	Rounds   map[string][]Sample `json:"rounds"`
	Verdicts []string            `json:"verdicts"`
}

func (r *Report) valuesByRound(arm string, field func(Sample) float64) []float64 {
	out := make([]float64, len(r.Rounds[arm]))
	for i, s := range r.Rounds[arm] {
		out[i] = field(s)
	}
	return out
}

// Fields of a sample.
func callerAllocs(s Sample) float64   { return s.CallerAllocs }
func providerAllocs(s Sample) float64 { return s.ProviderAllocs }
func callerBytes(s Sample) float64    { return s.CallerBytes }
func providerBytes(s Sample) float64  { return s.ProviderBytes }
func cpuMicros(s Sample) float64      { return s.CPUMicros }
func p50Micros(s Sample) float64      { return s.P50Micros }

// Added returns the difference between the median of a field in an arm and that in the plain arm.
func (r *Report) Added(arm string, field func(Sample) float64) float64 {
	return MedianOf(r.valuesByRound(arm, field)).Median - MedianOf(r.valuesByRound(Plain, field)).Median
}

// AddedAtLeast returns the difference between the minimum of a field in an arm and that in the
// plain arms. Use it for values that noise can only increase, such as allocations.
func (r *Report) AddedAtLeast(arm string, field func(Sample) float64) float64 {
	return slices.Min(r.valuesByRound(arm, field)) - max(slices.Min(r.valuesByRound(Plain, field)), slices.Min(r.valuesByRound(Again, field)))
}

// Ratio returns the ratio of an arm's value to the plain one of the same round, as the median over
// all rounds.
func (r *Report) Ratio(arm string, field func(Sample) float64) Interval {
	return MedianOf(pairwiseRatios(r.valuesByRound(arm, field), r.valuesByRound(Plain, field)))
}

// ratioTolerance is how far a ratio may exceed the noise.
const ratioTolerance = 0.03

// compareWithNoise compares a ratio with the noise of the same measurement.
func (r *Report) compareWithNoise(arm, what string, field func(Sample) float64) (verdict string, ok bool) {
	got, noise := r.Ratio(arm, field), r.Ratio(Again, field)
	limit := noise.High + ratioTolerance
	ok = !got.IsAbove(limit)
	word := "within"
	if !ok {
		word = "ABOVE"
	}
	return fmt.Sprintf("%s, %s: ratio %v, %s the limit %.3f (%s: %.3f [%.3f, %.3f], plus %.2f)",
		arm, what, got, word, limit, Again, noise.Median, noise.Low, noise.High, ratioTolerance), ok
}

// Table returns the report as a Markdown table.
func (r *Report) Table() []string {
	table := []string{
		"| %d CPUs | caller: allocations | added | provider: allocations | added | bytes added, both | CPU time ratio | p50 ratio |", "|---|--:|--:|--:|--:|--:|--:|--:|",
	}
	table[0] = fmt.Sprintf(table[0], r.CPUs)
	for _, arm := range r.Arms {
		c, p := MedianOf(r.valuesByRound(arm, callerAllocs)), MedianOf(r.valuesByRound(arm, providerAllocs))
		table = append(table, fmt.Sprintf("| %s | %.1f | %+.1f | %.1f | %+.1f | %+.0f | %s | %s |", arm,
			c.Median, r.Added(arm, callerAllocs), p.Median, r.Added(arm, providerAllocs),
			r.Added(arm, callerBytes)+r.Added(arm, providerBytes), r.formatRatioCell(arm, cpuMicros), r.formatRatioCell(arm, p50Micros)))
	}
	return table
}

func (r *Report) formatRatioCell(arm string, field func(Sample) float64) string {
	if arm == Plain {
		return fmt.Sprintf("1 (%.0f µs)", MedianOf(r.valuesByRound(arm, field)).Median)
	}
	return r.Ratio(arm, field).String()
}
