package state

import (
	"maps"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Calls contains the calls that processes have reported in a release, by the calling and the called service. It
// is immutable.
type Calls map[[2]string]sdk.PerColor[verdict.Load]

// withLatest returns the latest calls. Earlier pairs stay without a load, so the graph keeps its shape while
// processes restart.
func (c Calls) withLatest(latest Calls) Calls {
	all := make(Calls, len(c))
	for pair := range c {
		all[pair] = sdk.PerColor[verdict.Load]{}
	}
	maps.Copy(all, latest)
	return all
}

// FailureRatio returns the failed part of the calls to a service, or NaN without calls.
func (c Calls) FailureRatio(service string) float64 {
	var failed, all float64
	for pair, loads := range c {
		if pair[1] != service {
			continue
		}
		for _, color := range sdk.Colors {
			l := loads.Of(color)
			failed, all = failed+l.Rate*ZeroIfNaN(l.Failed), all+l.Rate
		}
	}
	return ratio(failed, all)
}

// AddTo returns the edges from traces together with the reported ones. The reports say which colours get calls now,
// because traces are minutes old.
func (c Calls) AddTo(traced []Edge) []Edge {
	all := slices.Clone(traced)
	for pair, l := range c {
		i := slices.IndexFunc(traced, func(e Edge) bool { return pair == [2]string{e.From, e.To} })
		if i < 0 {
			i, all = len(all), append(all, Edge{From: pair[0], To: pair[1]})
		}
		if l.Blue.Rate+l.Green.Rate > 0 {
			all[i].Calls = sdk.PerColor[int64]{Blue: int64(math.Ceil(l.Blue.Rate)), Green: int64(math.Ceil(l.Green.Rate))}
		}
	}
	return all
}
