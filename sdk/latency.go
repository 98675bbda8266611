package sdk

import (
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// minLatencySamples is the number of timed requests that a percentile needs.
const minLatencySamples = 100

// latencies counts durations in the bins of an [outcome.Histogram].
type latencies [outcome.BinCount]atomic.Int64

// latencySnapshot is a copy of latencies, or the difference between two copies.
type latencySnapshot [outcome.BinCount]int64

// Took records how long a request took in this process, from its begin to its end. The caller may
// record only some of the requests.
func (c *Counter) Took(d time.Duration) { c.latencies[outcome.Bin(d)].Add(1) }

func (l *latencies) read() (n latencySnapshot) {
	for i := range l {
		n[i] = l[i].Load()
	}
	return n
}

func (n *latencySnapshot) add(more *latencySnapshot, sign int64) {
	for i := range n {
		n[i] += sign * more[i]
	}
}

// percentile returns the duration that the given percentage of the requests did not exceed. It
// returns 0 if fewer than minLatencySamples requests were timed.
func (n *latencySnapshot) percentile(percent int64) time.Duration {
	if h := (outcome.Histogram{Counts: n[:]}); h.Total() >= minLatencySamples {
		return h.Percentile(percent)
	}
	return 0
}
