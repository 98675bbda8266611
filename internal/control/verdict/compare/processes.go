package compare

import (
	"cmp"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Crashes describes the processes of one service that have ended by themselves.
type Crashes struct {
	Count  sdk.PerColor[int]
	IsDown sdk.PerColor[bool] // the colour has had no process for a while
}

// fewProcessesDivisor says which part of a service's processes one failed machine may take with it.
const fewProcessesDivisor = 20

// crashLoop is the number of crashes beyond the tolerance from which on a bystander has trouble with its colour.
const crashLoop = 3

// findCrashes returns a signal if the new code has crashed more often than tolerated, or has no process left.
func (t *serviceTests) findCrashes() []Signal {
	c := t.Crashes[t.Name]
	count := func(color sdk.Color) stats.Counts {
		return stats.Counts{Bad: int64(c.Count.Of(color)), Total: int64(t.Processes.Of(color))}
	}
	is, was, isDown := count(t.Fleet.New), count(t.Fleet.New.Other()), c.IsDown.Of(t.Fleet.New)
	tolerated := int64(*t.tolerance.Crashes) + 2*was.Bad
	isDownAlone := isDown && was.Bad == 0
	if is.Bad <= tolerated && !isDownAlone || !t.IsInChannel {
		return nil
	}
	s := newObservation(Figures{Service: t.Name, Unit: Processes, New: is, Old: was}, "", t.Name+" crashes")
	s.Strength = math.MaxFloat64
	switch {
	case t.IsBystander && is.Bad < tolerated+crashLoop:
		s.Harm = Unrelated
	case isDown || is.Bad*fewProcessesDivisor > is.Total:
		s.Harm = Breakage
	}
	return []Signal{s}
}

// findGrowth returns a signal for each resource that grows in this step beyond what the old code has ever needed.
func (t *serviceTests) findGrowth() (found []Signal) {
	for _, r := range []struct {
		measure     string
		is, was     outcome.Gauge
		least, unit int64
	}{
		{Heap, medianGauge(t.New.Heap), medianGauge(t.Old.Heap), 16 << 10, 1 << 10},
		{Goroutines, medianGauge(t.New.Goroutines), medianGauge(t.Old.Goroutines), 100, 1},
	} {
		switch {
		case min(r.is.AtStep, r.was.Peak) <= 0:
		case r.is.Now-r.is.AtStep < max(r.least, r.is.AtStep/10):
		case r.is.Now >= r.was.Peak*3/2:
			is, was := stats.Counts{Bad: r.is.AtStep / r.unit, Total: r.is.Now / r.unit}, stats.Counts{Total: r.was.Peak / r.unit}
			found = append(found, newSignal(Figures{Service: t.Name, Unit: Processes, New: is, Old: was}, Growth, r.measure, ""))
		}
	}
	return found
}

// medianGauge sorts the gauges and returns that of a typical process.
func medianGauge(all []outcome.Gauge) outcome.Gauge {
	if len(all) == 0 {
		return outcome.Gauge{}
	}
	slices.SortFunc(all, func(a, b outcome.Gauge) int { return cmp.Compare(a.Peak, b.Peak) })
	return all[len(all)/2]
}

// findBrakes returns a suspicion for each service with processes that send the new code only probes.
func (in *Input) findBrakes() (found []Signal) {
	f, counts := in.Fleet, map[string]stats.Counts{}
	if !f.Channel.MayBrake(f.New) {
		return nil
	}
	for i := range f.Reports {
		r, n := &f.Reports[i], stats.Counts{Total: 1}
		if of, _ := r.Of(f.Channel.Name); of.IsBraking {
			n.Bad = 1
		}
		counts[r.Identity.Service] = counts[r.Identity.Service].Plus(n)
	}
	for _, s := range f.Services {
		if n := counts[s.Name]; n.Bad > 0 {
			found = append(found, newSignal(Figures{Service: s.Name, Unit: Processes, New: n}, Breakage, Brake, ""))
		}
	}
	return found
}
