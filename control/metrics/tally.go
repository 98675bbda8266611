package metrics

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// tally sums the requests that all processes have started. The counter of a process begins at 0
// when the process starts, but the sum never decreases.
type tally struct {
	lives map[string]*life // by boot ID
	total map[key]int64
}

type key struct {
	channel string
	color   sdk.Color
}

// life contains the last counters of one process.
type life struct {
	starts map[key]int64
	last   time.Time
}

func newTally() tally { return tally{map[string]*life{}, map[key]int64{}} }

// remembered is how long the counters of a process are kept after its last report. If it reports
// again within this time, counting continues from them.
const remembered = time.Hour

func (t *tally) add(b *batch, reports []sdk.Report, now time.Time) {
	for i := range reports {
		boot := reports[i].Identity.Boot
		l := t.lives[boot]
		if l == nil {
			l = &life{starts: map[key]int64{}}
			t.lives[boot] = l
		}
		l.last = now
		for _, ch := range reports[i].Channels {
			for _, c := range sdk.Colors {
				k, n := key{ch.Channel, c}, ch.Starts.Of(c)
				t.total[k] += max(0, n-l.starts[k])
				l.starts[k] = max(n, l.starts[k])
			}
		}
	}
	maps.DeleteFunc(t.lives, func(_ string, l *life) bool { return now.Sub(l.last) > remembered })
	for _, k := range slices.SortedFunc(maps.Keys(t.total), func(a, b key) int {
		return cmp.Or(cmp.Compare(a.channel, b.channel), cmp.Compare(a.color, b.color))
	}) {
		b.add(startedTotal, float64(t.total[k]), k.channel, k.color.String())
	}
}
