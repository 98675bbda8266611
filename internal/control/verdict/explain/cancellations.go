package explain

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// excuseCancellations marks the cancelled calls to an untouched service as unrelated, and also the service's own
// results of these calls. Faster code cancels an optional call more often. Nothing is excused if more clients leave,
// because the cancelled calls then show which service they wait for.
func (x *Explainer) excuseCancellations(all []compare.Signal) {
	if slices.ContainsFunc(all, losesClients) {
		return
	}
	for i := range all {
		canceled := &all[i]
		if canceled.Measure != compare.Canceled || !x.Fleet.Service(canceled.Service).IsUntouched {
			continue
		}
		canceled.Harm = compare.Unrelated
		for k := range all {
			if isAnswerTo(&all[k], canceled) {
				all[k].Harm = compare.Unrelated
			}
		}
	}
}

func losesClients(s compare.Signal) bool {
	return s.Measure == compare.Left && s.Level == compare.Proven && s.Consent == compare.Undeclared
}

// isAnswerTo reports whether a signal shows how a service answers its cancelled calls, such as with status 499 or 500,
// or with a logged error. The failures for which its callers have waited also have a signal of attempts.
func isAnswerTo(s, canceled *compare.Signal) bool {
	isOwnCount := s.Unit == compare.UnitByKind[outcome.Call] || s.Unit == compare.UnitByKind[outcome.Log]
	isResult := s.Measure == "" && s.Limit == 0 || s.Measure == compare.Answer && s.Result != outcome.Panic
	return s.Service == canceled.Service && isOwnCount && isResult && stats.AccountsFor(excessOf(canceled), excessOf(s))
}

// excessOf returns the number of bad requests that the new code has more than the old.
func excessOf(s *compare.Signal) int64 { return s.New.Bad - int64(s.Old.Rate()*float64(s.New.Total)) }
