package verdict

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/decide"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/explain"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Trial is the input of [Judge].
type Trial struct {
	Channel *sdk.Channel
	// New is the colour with the new code. With [sdk.Neutral], Judge finds it in the reports.
	New sdk.Color
	// Settings are those of the plan; nil: the defaults.
	Settings *plan.Health
	Reports  []sdk.Report
	// Neighbors has the reports of the neighbours that Reports lacks, because the release does not depend on them.
	Neighbors []sdk.Report
	// Crashes counts the recent crashes of each service. A [Monitor] sets it.
	Crashes map[string]Crashes
	Now     time.Time
	// Accepted lists the names of the findings that an operator has accepted. They still count if they
	// become [Worse].
	Accepted []string
	// Overload is a time in which the new code had more load than any colour had been shown to carry. Its requests
	// in that time do not count.
	Overload Span
	// HadSharedHarm means that the new code has lost its share at least once, because both colours have suffered.
	HadSharedHarm bool
	// Unchanged lists the services of the channel that keep their code and their configuration. All others count
	// as changed.
	Unchanged []string
	// Bystanders lists those of them that have no chain of calls or messages to or from a changed service. Their
	// findings are never [Worse].
	Bystanders []string

	counts             counts.Table // of Reports, if the caller has read it
	pace               compare.Pace
	isFinal            bool // the old code is about to go
	precedesAcceptance bool // an operator is about to accept the new code
	// What a [Monitor] remembers; nil: only the reports and the present rules count.
	histories, neighborHistories aggregate.Histories
	shares                       reference.Timeline
}

// Span is a period of time. The zero value is empty.
type Span struct{ From, Until time.Time }

// Judge compares the new code of an active channel with the old. It returns nil if the colours are
// not known to run different code. Every command, page and metric gets its verdict from this pure
// function.
//
// Judge knows only the present share, so intervals before the last publish can raise a suspicion but prove nothing.
// A [Monitor] also knows the earlier shares.
func Judge(t Trial) *Health {
	if !t.Channel.IsActive() {
		return nil
	}
	table := t.counts
	if len(table.Reports) != len(t.Reports) { // there is none, or it includes unrelated services
		table = counts.Read(t.Channel.Name, t.Reports)
	}
	fleet := aggregate.Read(t.Channel, t.New, table, t.Now, t.histories)
	if fleet == nil {
		return nil
	}
	fleet.MarkChanges(t.Unchanged, t.Bystanders)
	tests := t.runTests(fleet, reference.NewChooser(fleet, t.shares).Without(t.Overload.From, t.Overload.Until).AfterSharedHarm(t.HadSharedHarm))
	hasRunner := t.New != sdk.Neutral
	explained := t.explainSignals(fleet, &tests)
	decision := decide.Decide(fleet, explained, hasRunner)
	neighbors := t.judgeNeighbors(fleet, &tests)
	if decision.State != compare.Worse && !neighbors.isWorse() && t.Channel.StageOf(fleet.New) == sdk.Out {
		return nil // the next code of this colour has not served yet
	}
	h := newHealth(fleet, &tests, explained, decision)
	h.addNeighbors(neighbors)
	return h
}

func (t *Trial) runTests(fleet *aggregate.Fleet, references reference.Chooser) compare.Result {
	crashes := map[string]compare.Crashes{}
	for service, c := range t.Crashes {
		crashes[service] = compare.Crashes(c)
	}
	return compare.Run(compare.Input{
		Fleet: fleet, References: references, Settings: t.Settings, Crashes: crashes,
		IsFinal: t.isFinal, PrecedesAcceptance: t.precedesAcceptance, Pace: t.pace,
	})
}

func (t *Trial) explainSignals(fleet *aggregate.Fleet, tests *compare.Result) []compare.Signal {
	x := explain.Explainer{Fleet: fleet, Series: tests.Series, Settings: t.Settings, Accepted: t.Accepted}
	signals := slices.Clone(tests.Signals) // the states of the services need the original names
	x.Explain(signals)
	return signals
}
