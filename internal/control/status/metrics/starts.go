package metrics

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// requestCounter sums the requests that all processes have started. The counter of a process begins at 0
// when the process starts, but the sum never decreases.
type requestCounter struct {
	processes map[string]*processCounters // by boot ID
	total     map[channelColor]int64
}

type channelColor struct {
	channel string
	color   sdk.Color
}

// processCounters contains the last counters of one process.
type processCounters struct {
	startedRequests map[channelColor]int64
	lastSeen        time.Time
}

func newRequestCounter() requestCounter {
	return requestCounter{map[string]*processCounters{}, map[channelColor]int64{}}
}

// counterRetention is how long the counters of a process are kept after its last report. If it reports
// again within this time, counting continues from them.
const counterRetention = time.Hour

func (t *requestCounter) addReports(b *metricList, reports []sdk.Report, now time.Time) {
	for i := range reports {
		boot := reports[i].Identity.Boot
		l := t.processes[boot]
		if l == nil {
			l = &processCounters{startedRequests: map[channelColor]int64{}}
			t.processes[boot] = l
		}
		l.lastSeen = now
		for _, ch := range reports[i].Channels {
			for _, c := range sdk.Colors {
				k, n := channelColor{ch.Channel, c}, ch.Starts.Of(c)
				t.total[k] += max(0, n-l.startedRequests[k])
				l.startedRequests[k] = max(n, l.startedRequests[k])
			}
		}
	}
	maps.DeleteFunc(t.processes, func(_ string, l *processCounters) bool { return now.Sub(l.lastSeen) > counterRetention })
	for _, k := range slices.SortedFunc(maps.Keys(t.total), func(a, b channelColor) int {
		return cmp.Or(cmp.Compare(a.channel, b.channel), cmp.Compare(a.color, b.color))
	}) {
		b.add(requestsStartedTotal, float64(t.total[k]), k.channel, k.color.String())
	}
}
