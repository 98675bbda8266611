// Package balance picks one of several instances by weight. The cost of a pick does not depend on
// the number of instances: a table is built once per change of the instances or their weights, and
// a pick reads one cell of it.
//
// A [List] is the data of a load balancer for a list of instances: weights that grow after a start,
// and the number of calls in flight at each instance. A [Table] contains only the calculation. Both
// identify instances by their position.
package balance

import (
	"math/bits"
	"math/rand/v2"
)

// Table picks positions by weight with the alias method: each cell returns its own position with
// some probability, and otherwise one other position. It is immutable.
type Table struct{ cells []cell }

// cell is one cell of a table.
type cell struct {
	ownProbability uint32 // probability of the cell's own position, in units of 1/2³²
	alias          uint32 // the position that is picked otherwise
}

// maxWeight keeps the sums within 64 bits for up to a million positions.
const maxWeight = 1 << 40

// effectiveWeights returns the effective weights. A negative weight becomes 0. If no weight is above 0, all
// become 1.
func effectiveWeights(weights []int64) []int64 {
	out, some := make([]int64, len(weights)), false
	for i, w := range weights {
		out[i] = min(max(0, w), maxWeight)
		some = some || w > 0
	}
	for i := range out {
		if !some {
			out[i] = 1
		}
	}
	return out
}

// NewTable builds a table. weights must not be empty. A weight that is not positive counts as 0,
// and its position is never picked. If no weight is positive, all positions have the same
// probability.
func NewTable(weights []int64) *Table {
	n := uint64(len(weights))
	left, total := make([]uint64, n), uint64(0) // the remaining probability of each position, in units of total/n
	for i, w := range effectiveWeights(weights) {
		left[i] = uint64(w)
		total += left[i]
	}
	t := &Table{cells: make([]cell, n)}
	var poor, rich []uint32
	for i := range left {
		left[i] *= n
		t.cells[i].alias = uint32(i)
		if left[i] < total {
			poor = append(poor, uint32(i))
		} else {
			rich = append(rich, uint32(i))
		}
	}
	for len(poor) > 0 && len(rich) > 0 {
		p, r := poor[len(poor)-1], rich[len(rich)-1]
		poor = poor[:len(poor)-1]
		part, _ := bits.Div64(left[p]>>32, left[p]<<32, total)
		t.cells[p] = cell{ownProbability: uint32(part), alias: r}
		if left[r] -= total - left[p]; left[r] < total {
			rich = rich[:len(rich)-1]
			poor = append(poor, r)
		}
	}
	return t
}

// Pick returns a random position.
func (t *Table) Pick() int { return t.indexForRandom(rand.Uint64()) }

// indexForRandom converts a random number into a position. The high part selects the cell, and the rest selects
// one of its two positions.
func (t *Table) indexForRandom(random uint64) int {
	i, rest := bits.Mul64(random, uint64(len(t.cells)))
	c := t.cells[i]
	if uint32(rest>>32) >= c.ownProbability { // this form needs no jump, which the processor could not predict
		i = uint64(c.alias)
	}
	return int(i)
}
