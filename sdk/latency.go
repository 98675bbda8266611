package sdk

import (
	"math/bits"
	"sync/atomic"
	"time"
)

// Durations are counted in slots. There are four slots for each power of two of microseconds, so a
// duration that is read from them is up to a quarter too long.
const slots = 128

// minTimed is the number of timed requests that a percentile needs.
const minTimed = 100

// latencies counts durations by slot.
type latencies [slots]atomic.Int64

// timed is a copy of latencies, or the difference between two copies.
type timed [slots]int64

// Took records how long a request took in this process, from its begin to its end. The caller may
// record only some of the requests.
func (c *Counter) Took(d time.Duration) { c.took[slot(d)].Add(1) }

func slot(d time.Duration) int {
	us := uint64(max(d.Microseconds(), 4))
	n := bits.Len64(us)
	return min(4*(n-3)+int(us>>(n-3))&3, slots-1)
}

// bound returns a duration that is longer than all durations in the slot.
func bound(slot int) time.Duration {
	return time.Duration((5+slot%4)<<(slot/4)) * time.Microsecond
}

func (l *latencies) read() (n timed) {
	for i := range l {
		n[i] = l[i].Load()
	}
	return n
}

func (n *timed) add(more *timed, sign int64) {
	for i := range n {
		n[i] += sign * more[i]
	}
}

// percentile returns the duration that the given percentage of the requests did not exceed. It
// returns 0 if fewer than minTimed requests were timed.
func (n *timed) percentile(percent int64) time.Duration {
	all := int64(0)
	for _, k := range n {
		all += k
	}
	if all < minTimed {
		return 0
	}
	beyond := all * (100 - percent) / 100
	for i := slots - 1; i >= 0; i-- {
		if beyond -= n[i]; beyond < 0 {
			return bound(i)
		}
	}
	return 0
}
