package verdict

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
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
	// NeighborOf names the services of the release whose calls or messages reach the service. If it is not "", the colours
	// of the figures are those of that work, and not those of the service's processes.
	NeighborOf string `json:"neighborOf,omitempty"`
	// Measure is "" for failures, crashes and a Limit. Otherwise it says what Bad counts:
	//
	//   - answer: requests that got the status Result
	//   - outcome: requests whose business outcome Result was not ok
	//   - calls, sends, reports: answered requests without the service, topic or business outcome Result
	//   - left: whole requests whose client has left before the answer began
	//   - canceled: attempts that their caller has cancelled because the service did not answer
	//   - unfinished: work that has not ended
	//   - new: failures of work that the old code has not done
	//   - unused, untried: nothing; the new code has lost the operation, or has not done a required one or any work.
	//     Result names the entry rules that keep its users on the old code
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
			State: state, Name: d.Name, Hosts: listNames(d.Hosts).String(), Users: d.Users, IsPassedOn: d.IsPassedOn, IsAgainstPast: d.IsAgainstPast,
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

// IsBrokenInBoth reports whether the work fails nearly always on the old code, too. A rollback does not help then.
func (f Finding) IsBrokenInBoth() bool {
	countsFailures := f.Measure == "" && f.Limit == 0 && f.Of != compare.Processes && f.Of != compare.UnitByKind[outcome.Log]
	return countsFailures && f.State != Worse && failsOnBothColors(f.Bad, f.All)
}

// failsOnBothColors reports whether nine tenths or more have failed on each colour.
func failsOnBothColors(failed, all sdk.PerColor[int64]) bool {
	fails := func(c sdk.Color) bool { return failed.Of(c) > 0 && 10*failed.Of(c) >= 9*all.Of(c) }
	return fails(sdk.Blue) && fails(sdk.Green)
}

// truncateToThreeDigits cuts a duration to three digits.
func truncateToThreeDigits(d time.Duration) time.Duration {
	unit := time.Duration(1)
	for d/unit >= 1000 {
		unit *= 10
	}
	return d.Truncate(unit)
}

// isUntriedService reports whether the finding only says that the new code of its service has done no work.
func (f Finding) isUntriedService() bool { return f.Measure == compare.Untried && f.Operation == "" }
