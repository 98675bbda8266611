package outcome

import "slices"

// Totals is what one process has counted for each operation of one channel. Unlike a [History], it has a
// fixed number of counts for each, however old the release is.
type Totals struct {
	// Share has the weights of the present step.
	Share [colorCount]int
	// IsTruncated means that the process has reached a limit, so a missing name proves nothing.
	IsTruncated bool
	// IsBrief is [Limit.IsBrief].
	IsBrief bool
	// Heap is the live heap in KiB.
	Heap, Goroutines Gauge
	Users            []UserCount
	Operations       []Operation
	// Examples has some requests with bad results.
	Examples []ExampleSet
	// Tests has the operations that testers have tried.
	Tests []Test
}

// Gauge is a resource of a process.
type Gauge struct {
	AtStep    int64 // soon after the step began; 0 until then
	Now, Peak int64
}

// Tally is a count in three successive periods. A step begins with each change of the share. A colour
// without a share stays in its last step.
type Tally struct {
	// Earlier is the count before the present step.
	Earlier int64
	// Settled is the part of the step that is so old that all other processes have reported that time too.
	Settled int64
	// Recent is the rest of the step: one to two report intervals.
	Recent int64
}

// Step returns the count of the present step.
func (t Tally) Step() int64 { return t.Settled + t.Recent }

// All returns the count since the release began or the colour was opened.
func (t Tally) All() int64 { return t.Earlier + t.Step() }

// Plus returns the sum of two tallies.
func (t Tally) Plus(o Tally) Tally {
	return Tally{t.Earlier + o.Earlier, t.Settled + o.Settled, t.Recent + o.Recent}
}

// Minus returns the difference of two tallies, without negative counts.
func (t Tally) Minus(o Tally) Tally {
	return Tally{max(0, t.Earlier-o.Earlier), max(0, t.Settled-o.Settled), max(0, t.Recent-o.Recent)}
}

// Operation contains the totals of one operation on one colour.
type Operation struct {
	Key
	// Late counts the requests that still run after at least one report interval. Stuck counts those of
	// them that run for at least three. A route is unknown until its request ends: these count under "".
	Late, Stuck int64
	Marks       []MarkTally
}

// MarkTally counts the requests with a mark.
type MarkTally struct {
	Mark
	Tally
}

// Of returns the count of a mark.
func (o *Operation) Of(m Mark) Tally {
	for i := range o.Marks {
		if o.Marks[i].Mark == m {
			return o.Marks[i].Tally
		}
	}
	return Tally{}
}

// Sum returns the count of all marks of a kind.
func (o *Operation) Sum(k MarkKind) (sum Tally) {
	for i := range o.Marks {
		if o.Marks[i].Kind == k {
			sum = sum.Plus(o.Marks[i].Tally)
		}
	}
	return sum
}

// Add adds the counts of another operation. It does not keep or change their memory.
func (o *Operation) Add(other *Operation) {
	o.Late, o.Stuck = o.Late+other.Late, o.Stuck+other.Stuck
	for _, m := range other.Marks {
		if i := slices.IndexFunc(o.Marks, func(own MarkTally) bool { return own.Mark == m.Mark }); i >= 0 {
			o.Marks[i].Tally = o.Marks[i].Plus(m.Tally)
		} else {
			o.Marks = append(o.Marks, m)
		}
	}
}

// addOperation adds an operation to the one with its key, or appends it.
func addOperation(all []Operation, o Operation) []Operation {
	if i := slices.IndexFunc(all, func(sum Operation) bool { return sum.Key == o.Key }); i >= 0 {
		all[i].Add(&o)
		return all
	}
	return append(all, o)
}
