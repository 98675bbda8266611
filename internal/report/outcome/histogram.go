package outcome

import (
	"math/bits"
	"slices"
	"time"
)

// BinCount is the number of bins of a [Histogram]. There are four for each power of two of
// microseconds, so a duration that is read from them is up to a quarter too long.
const BinCount = 128

// Bin returns the bin of a duration.
func Bin(d time.Duration) int {
	us := uint64(max(d.Microseconds(), 4))
	n := bits.Len64(us)
	return min(4*(n-3)+int(us>>(n-3))&3, BinCount-1)
}

// BinUpperBound returns the shortest duration that is longer than all durations in the bin.
func BinUpperBound(bin int) time.Duration {
	return time.Duration((5+bin%4)<<(bin/4)) * time.Microsecond
}

// Histogram counts durations. All histograms have the same bins, so they can be added. The zero
// Histogram is empty.
type Histogram struct {
	FirstBin int     // bin of Counts[0]
	Counts   []int64 // of consecutive bins
}

// Add adds the counts of another histogram. It does not keep or change their memory.
func (h *Histogram) Add(other Histogram) {
	if len(other.Counts) == 0 {
		return
	}
	if len(h.Counts) == 0 {
		h.FirstBin = other.FirstBin
	}
	first, end := min(h.FirstBin, other.FirstBin), max(h.FirstBin+len(h.Counts), other.FirstBin+len(other.Counts))
	if end-first > len(h.Counts) {
		wider := make([]int64, end-first)
		copy(wider[h.FirstBin-first:], h.Counts)
		h.FirstBin, h.Counts = first, wider
	}
	for i, n := range other.Counts {
		h.Counts[other.FirstBin-h.FirstBin+i] += n
	}
}

// Total returns the number of durations.
func (h Histogram) Total() int64 { return h.CountAtLeast(0) }

// CountAtLeast returns the number of durations that are known to be d or longer.
func (h Histogram) CountAtLeast(d time.Duration) (n int64) {
	first := 0
	if d > 0 {
		first = Bin(d-1) + 1
	}
	for _, count := range h.Counts[min(len(h.Counts), max(0, first-h.FirstBin)):] {
		n += count
	}
	return n
}

// Percentile returns a duration that the given percentage of the durations is below. It returns 0
// for an empty histogram.
func (h Histogram) Percentile(percent int64) time.Duration {
	beyond := h.Total() * (100 - percent) / 100
	for i, n := range slices.Backward(h.Counts) {
		if beyond -= n; beyond < 0 {
			return BinUpperBound(h.FirstBin + i)
		}
	}
	return 0
}
