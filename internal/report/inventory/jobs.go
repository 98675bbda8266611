package inventory

import (
	"strconv"
	"time"
)

// GateSection is the name of the section with [GateHistory].
const GateSection = "job gates"

// GateHistory has the newest runs of a job that another scheduler starts through a gate. A process reports it while
// the gates of one colour are closed. Each age is the number of milliseconds before At.
type GateHistory struct {
	Job string `json:"job"`
	At  int64  `json:"at"` // in milliseconds since 1970
	// Refused counts the refused runs since the start of the process.
	Refused int64 `json:"refused,omitempty"`
	// RefusalAges has the newest refusals, the oldest first.
	RefusalAges []int64 `json:"refusals,omitempty"`
	// RunAges has the start and the end of the newest runs. An active run ends at the age 0.
	RunAges [][2]int64 `json:"runs,omitempty"`
	// KnownAge is the age up to which RunAges is complete.
	KnownAge int64 `json:"known"`
	// Period numbers the intervals between two reports.
	Period int64 `json:"-"`
}

// ChangeKey causes one report in each period. A report without runs is needed too: it shows that there were none.
func (h GateHistory) ChangeKey() string { return strconv.FormatInt(h.Period, 10) }

// JobProgressSection is the name of the section with [JobProgress].
const JobProgressSection = "job progress"

// JobOverdueAfter is how long a run must be due before a process reports that it has not started.
const JobOverdueAfter = 30 * time.Second

// JobProgress says whether a process keeps a scheduled job from starting. A process reports it during a release. Its
// times are seconds since 1970.
type JobProgress struct {
	Job string `json:"job"`
	// LongestRun is the duration of the longest run of the process in seconds, rounded up. Active runs count too.
	LongestRun int64 `json:"longest,omitempty"`
	// DueAt is the trigger time of a run that cannot start; 0: there is none.
	DueAt int64 `json:"due,omitempty"`
	// RunningSince is the start of the earlier run that blocks it. It is 0 if the coordinator refuses the process.
	RunningSince int64 `json:"running,omitempty"`
	// NextAt is the first trigger time after the publish of the rules, or the start of an earlier run that is still
	// active. It is 0 unless the process has the new code, and its colour has all requests.
	NextAt int64 `json:"next,omitempty"`
}

// ChangeKey causes a report only when a run becomes blocked, or is no longer blocked.
func (p JobProgress) ChangeKey() string { return strconv.FormatInt(p.DueAt, 10) }
