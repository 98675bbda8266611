package gate

import (
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Finding is one way in which the new code of a service is worse than the old, or differs from it.
type Finding struct {
	Service string `json:"service"`
	// Operation is the method, consumer group or job that stands out; "" if none does.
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
	// State is [Worse], [Different], or [Undecided] for a suspicion.
	State State `json:"state,omitempty"`
	// Name identifies the finding while its figures change, such as "order calls payment".
	Name string `json:"name,omitempty"`
	// Hosts names the few hosts without which the new code is not worse, and Users counts such users.
	Hosts string `json:"hosts,omitempty"`
	Users int    `json:"users,omitempty"`
	// IsAgainstPast means that the old code's figures are from an earlier time.
	IsAgainstPast bool `json:"againstPast,omitempty"`

	evidenceStrength float64
	isNote           bool // it stops nothing
	retestPercent    int  // see [Health.RetestPercent]
}

// unitNameByKind has the values of [Finding.Of].
var unitNameByKind = map[outcome.Kind]string{
	outcome.Call: "calls", outcome.Entry: "requests", outcome.Message: "messages", outcome.Job: "runs",
	outcome.Attempt: "attempts", outcome.Log: "logs",
}

const unitProcesses = "processes"

// String returns the finding with the figures of both colours.
func (f Finding) String() string {
	text := f.formatFigures()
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
	switch {
	case f.Of == unitProcesses:
		return fmt.Sprintf("%s: number of crashes: %s on %s, %s on %s; running processes: %s and %s", where, bad, f.New, oldBad, old, all, oldAll)
	case f.Of == unitNameByKind[outcome.Log]:
		what = "requests logged an error"
	case f.Of == unitNameByKind[outcome.Attempt]:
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
