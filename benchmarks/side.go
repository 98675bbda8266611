package benchmarks

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Arm is one variant in a comparison. Do executes it n times.
type Arm struct {
	Name string
	Do   func(n int)
}

// Side contains the results of several arms that were measured alternately.
type Side struct {
	Nanos  map[string][]float64 // CPU time per execution, by round
	Clock  map[string][]float64 // elapsed time per execution, by round
	Allocs map[string]float64   // heap objects per execution, the minimum of all rounds
}

// Meter configures a measurement.
type Meter struct {
	Rounds int
	Slice  time.Duration        // approximate CPU time of an arm in each round
	CPU    func() time.Duration // returns the CPU time used so far; nil for that of this process
}

// BySide measures the arms alternately for a number of rounds. In each round, every arm runs for
// about the duration of slice.
func BySide(rounds int, slice time.Duration, arms ...Arm) *Side {
	return Meter{Rounds: rounds, Slice: slice}.BySide(arms...)
}

// BySide measures the arms alternately, and rotates their order. It measures CPU time and elapsed
// time; the latter is unreliable on a busy machine. Other work of the process, such as garbage
// collection, counts for the arm that is running.
func (m Meter) BySide(arms ...Arm) *Side {
	if m.CPU == nil {
		m.CPU = CPU
	}
	s := &Side{Nanos: map[string][]float64{}, Clock: map[string][]float64{}, Allocs: map[string]float64{}}
	times := make([]int, len(arms))
	for i, a := range arms {
		times[i] = m.executionsPerSlice(a)
	}
	for round := range m.Rounds {
		for i := range arms {
			i = (round + i) % len(arms)
			u, name := m.measureCost(arms[i], times[i]), arms[i].Name
			s.Nanos[name] = append(s.Nanos[name], u.cpuNanos)
			s.Clock[name] = append(s.Clock[name], u.elapsedNanos)
			if least, known := s.Allocs[name]; !known || u.allocs < least {
				s.Allocs[name] = u.allocs
			}
			// One garbage collection can spoil the first estimate, and short slices make an arm look slow.
			if usual := s.Median(name); usual > 0 {
				times[i] = max(1, int(float64(m.Slice)/usual))
			}
		}
	}
	return s
}

// executionsPerSlice estimates how often an arm can be executed in a slice.
func (m Meter) executionsPerSlice(a Arm) int {
	a.Do(2) // exclude the cost of the first use
	for n := 1; ; n *= 2 {
		if u := m.measureCost(a, n); u.cpuNanos*float64(n) > float64(m.Slice)/4 {
			return max(1, int(float64(m.Slice)/u.cpuNanos))
		}
	}
}

// executionCost is the cost of one execution.
type executionCost struct{ cpuNanos, elapsedNanos, allocs float64 }

func (m Meter) measureCost(a Arm, n int) executionCost {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	cpu := m.CPU()
	start := time.Now()
	a.Do(n)
	clock := time.Since(start)
	took := m.CPU() - cpu
	runtime.ReadMemStats(&after)
	per := float64(n)
	return executionCost{float64(took) / per, float64(clock) / per, float64(after.Mallocs-before.Mallocs) / per}
}

// CPU returns the CPU time that the process has used.
func CPU() time.Duration {
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		return 0
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// Ratio returns the ratio between the CPU times of arm and over in the same rounds.
func (s *Side) Ratio(arm, over string) Interval {
	return MedianOf(pairwiseRatios(s.Nanos[arm], s.Nanos[over]))
}

// Speed returns how many executions of arm take the same elapsed time as one execution of over.
func (s *Side) Speed(arm, over string) Interval {
	return MedianOf(pairwiseRatios(s.Clock[over], s.Clock[arm]))
}

// Median returns the CPU time of an arm in nanoseconds.
func (s *Side) Median(arm string) float64 { return MedianOf(s.Nanos[arm]).Median }

// Rows returns a table row for each arm. It contains a title, the arm, its CPU time, its
// allocations, and the ratio to the arm over with its interval.
func (s *Side) Rows(what, over string, arms ...Arm) (lines []string) {
	for _, a := range arms {
		ratio := "1"
		if a.Name != over {
			ratio = s.Ratio(a.Name, over).String()
		}
		lines = append(lines, fmt.Sprintf("| %s | %s | %s | %.0f | %s |", what, a.Name, Span(s.Median(a.Name)), s.Allocs[a.Name], ratio))
		what = ""
	}
	return lines
}

// Grid returns a table of CPU times with a row for each arm, the fastest first, and a column for
// each number of instances. Cells without a measurement are empty.
func Grid(title string, sizes []int, nanos map[string]map[int]Interval) []string {
	head, line := "| "+title+" |", "|---|"
	for _, n := range sizes {
		head += fmt.Sprintf(" %d |", n)
		line += "--:|"
	}
	by := sizes[max(0, len(sizes)-2)]
	names := slices.SortedFunc(maps.Keys(nanos), func(a, b string) int { return cmp.Compare(nanos[a][by].Median, nanos[b][by].Median) })
	table := []string{head, line}
	for _, name := range names {
		row := []string{"| " + name + " |"}
		for _, n := range sizes {
			if took, measured := nanos[name][n]; measured {
				row = append(row, Span(took.Median))
			}
			row = append(row, "|")
		}
		table = append(table, strings.Join(row, " "))
	}
	return table
}

// Span formats nanoseconds with the significant digits.
func Span(nanos float64) string {
	switch {
	case nanos < 1e3:
		return fmt.Sprintf("%.0f ns", nanos)
	case nanos < 1e4:
		return fmt.Sprintf("%.1f µs", nanos/1e3)
	case nanos < 1e6:
		return fmt.Sprintf("%.0f µs", nanos/1e3)
	}
	return fmt.Sprintf("%.1f ms", nanos/1e6)
}

// Rounded formats a number with two significant digits and with commas.
func Rounded(x float64) string {
	unit := math.Pow(10, max(0, math.Floor(math.Log10(x))-1))
	digits := strconv.Itoa(int(math.Round(x/unit) * unit))
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
