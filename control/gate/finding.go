package gate

import (
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate/internal/compare"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Finding is one way in which the new code of a service is worse than the old, or differs from it.
type Finding struct {
	Service string `json:"service"`
	// Operation is the method, route, consumer group or job that stands out; "" if none does.
	Operation string `json:"operation,omitempty"`
	// Of says what was counted: calls, requests (whole ones, at their entry), messages, runs, attempts
	// (calls as their callers saw them), logs (requests, with the logged errors as Bad) or processes
	// (those that still report, with the crashes as Bad).
	Of  string    `json:"of"`
	New sdk.Color `json:"new"`
	// Bad is the part of All that has failed. If Limit is above 0, it is the part that took Limit or
	// longer, and All has only the requests that were timed.
	Bad   sdk.PerColor[int64] `json:"bad"`
	All   sdk.PerColor[int64] `json:"all"`
	Limit time.Duration       `json:"limit,omitempty"`
	// IsPassedOn means that the service calls another one with the same fault.
	IsPassedOn bool `json:"passedOn,omitempty"`
	// IsOfBystander means that the service is one of [Trial.Bystanders], or only passes the fault of one on.
	IsOfBystander bool `json:"bystander,omitempty"`
	// Measure is "" for failures, crashes and a Limit. Otherwise it says what Bad counts:
	//
	//   - answer: requests that got the status Result
	//   - outcome: requests whose business outcome Result was not ok
	//   - calls, sends, reports: answered requests without the service, topic or business outcome Result
	//   - left: whole requests whose client has left before the whole answer
	//   - canceled: attempts that their caller has cancelled because the service did not answer
	//   - unfinished: work that has not ended
	//   - new: failures of work that the old code has not done
	//   - unused, untried: nothing; the new code has lost the operation, or has not done a required one
	//   - duration: nothing; All has the typical durations in nanoseconds
	//   - unattended: the growing backlog of a consumer group without members
	//   - referred: ordered messages that only the old code could handle; Result is the ID of one
	//   - brake: processes that send the new code only probes
	//   - heap (MiB), goroutines: the value at the start of the step; All has the present one and the old code's peak
	Measure string `json:"measure,omitempty"`
	Result  string `json:"result,omitempty"`
	// State is [Worse], [Different], or [Undecided] for a suspicion.
	State State `json:"state,omitempty"`
	// Name identifies the finding while its figures change, such as "order calls payment".
	Name string `json:"name,omitempty"`
	// Hosts names the few hosts without which the new code is not worse, and Users counts such users.
	Hosts string `json:"hosts,omitempty"`
	Users int    `json:"users,omitempty"`
	// IsAgainstPast means that the old code's figures are from an earlier time.
	IsAgainstPast bool `json:"againstPast,omitempty"`
}

// newFindings returns the public form of findings. Causes and effects are shown with the state of the verdict.
func newFindings(decided []compare.Signal, state State, newCode sdk.Color) (all []Finding) {
	for _, d := range decided {
		f := Finding{
			Service: d.Service, Operation: d.Operation, Of: d.Unit, New: newCode, Limit: d.Limit, Measure: d.Measure, Result: d.Result,
			State: state, Name: d.Name, Hosts: formatNames(d.Hosts), Users: d.Users, IsPassedOn: d.IsPassedOn, IsAgainstPast: d.IsAgainstPast,
		}
		f.IsOfBystander = d.Origin == compare.Bystander
		f.Bad, f.All = countsByColor(d.Figures, newCode)
		all = append(all, f)
	}
	return all
}

func countsByColor(f compare.Figures, newCode sdk.Color) (bad, all sdk.PerColor[int64]) {
	return sdk.Both(f.Old.Bad).With(newCode, f.New.Bad), sdk.Both(f.Old.Total).With(newCode, f.New.Total)
}

// formatByMeasure has the texts of findings. The arguments are the unit, the result, and then the colour, Bad
// and All, first of the new code and then of the old.
var formatByMeasure = map[string]string{
	compare.Answer:     "%[4]s of %[5]s %[1]s got %[2]s on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.Outcome:    "%[2]q was not ok in %[4]s of %[5]s %[1]s on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.Calls:      "%[4]s of %[5]s %[1]s did not call %[2]s on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.Sends:      "%[4]s of %[5]s %[1]s did not send to %[2]s on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.Reports:    "%[4]s of %[5]s %[1]s did not report %[2]q on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.Left:       "the clients of %[4]s of %[5]s %[1]s left before the answer on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.Canceled:   "callers cancelled %[4]s of %[5]s incoming calls before the answer on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.Unfinished: "%[4]s of %[5]s %[1]s began and did not end on %[3]s, %[7]s of %[8]s on %[6]s",
	compare.NewWork:    "%[4]s of %[5]s %[1]s failed on %[3]s; %[6]s has none to compare",
	compare.Unused:     "no %[1]s on %[3]s, %[8]s on %[6]s",
	compare.Untried:    "the plan requires it, and it has not succeeded on %[3]s",
	compare.Duration:   "%[1]s typically took %[5]s on %[3]s, %[8]s on %[6]s",
	compare.Unattended: "the group has no members, and its backlog has grown to %[4]s %[1]s",
	compare.Referred:   "%[4]s of its %[1]s failed repeatedly on %[3]s and then succeeded on %[6]s, such as %[2]s; without %[6]s, such a message blocks its queue",
	compare.Brake:      "%[4]s of %[5]s %[1]s see %[3]s fail and send it only probes",
	compare.Heap:       "the heap of a process has grown from %[4]s to %[5]s MiB on %[3]s; at most %[8]s MiB on %[6]s",
	compare.Goroutines: "the goroutines of a process have grown from %[4]s to %[5]s on %[3]s; at most %[8]s on %[6]s",
}

// IsBrokenInBoth reports whether the work fails nearly always on the old code, too. A rollback does not help then.
func (f Finding) IsBrokenInBoth() bool {
	countsFailures := f.Measure == "" && f.Limit == 0 && f.Of != compare.Processes && f.Of != compare.UnitByKind[outcome.Log]
	return countsFailures && f.State != Worse && failsOnBothColors(f.Bad, f.All)
}

// brokenInBoth begins the texts about such work.
const brokenInBoth = "broken in both versions: "

// failsOnBothColors reports whether nine tenths or more have failed on each colour.
func failsOnBothColors(failed, all sdk.PerColor[int64]) bool {
	fails := func(c sdk.Color) bool { return failed.Of(c) > 0 && 10*failed.Of(c) >= 9*all.Of(c) }
	return fails(sdk.Blue) && fails(sdk.Green)
}

// String returns the finding with the figures of both colours.
func (f Finding) String() string {
	text := f.formatFigures()
	if f.IsBrokenInBoth() {
		text = brokenInBoth + text
	}
	if f.IsAgainstPast {
		text += " earlier"
	}
	switch {
	case f.Hosts != "":
		text += "; only on " + f.Hosts
	case f.Users > 0:
		text += "; only for " + plural(int64(f.Users), "user")
	}
	return text
}

func (f Finding) formatFigures() string {
	old := f.New.Other()
	bad, all, oldBad, oldAll := formatThousands(f.Bad.Of(f.New)), formatThousands(f.All.Of(f.New)), formatThousands(f.Bad.Of(old)), formatThousands(f.All.Of(old))
	where := strings.TrimSpace(f.Service + " " + f.Operation)
	what := f.Of + " failed"
	if f.Measure == compare.Duration {
		all, oldAll = truncateToThreeDigits(time.Duration(f.All.Of(f.New))).String(), truncateToThreeDigits(time.Duration(f.All.Of(old))).String()
	}
	switch {
	case f.Measure != "":
		return where + ": " + fmt.Sprintf(formatByMeasure[f.Measure], f.Of, f.Result, f.New, bad, all, old, oldBad, oldAll)
	case f.Of == compare.Processes:
		return fmt.Sprintf("%s: number of crashes: %s on %s, %s on %s; running processes: %s and %s", where, bad, f.New, oldBad, old, all, oldAll)
	case f.Of == compare.UnitByKind[outcome.Log]:
		what = "requests logged an error"
	case f.Of == compare.UnitByKind[outcome.Attempt]:
		what = "incoming calls failed"
	case f.Limit > 0:
		what = fmt.Sprintf("timed %s took %s or longer", f.Of, truncateToThreeDigits(f.Limit))
	}
	return fmt.Sprintf("%s: %s of %s %s on %s, %s of %s on %s", where, bad, all, what, f.New, oldBad, oldAll, old)
}

// truncateToThreeDigits cuts a duration to three digits.
func truncateToThreeDigits(d time.Duration) time.Duration {
	unit := time.Duration(1)
	for d/unit >= 1000 {
		unit *= 10
	}
	return d.Truncate(unit)
}
