package status

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Job is a timed job with its processes and shards.
type Job struct {
	Service  string     `json:"service"`
	Job      string     `json:"job"`
	Schedule string     `json:"schedule,omitempty"`
	Revision int64      `json:"revision"`         // of the agreement between the processes; 0: none yet
	Hold     *JobNote   `json:"hold,omitempty"`   // no run starts while it is set
	Manual   *JobNote   `json:"manual,omitempty"` // the newest run that an operator requested
	InLane   *JobInLane `json:"inLane,omitempty"` // the newest run that an operator requested in a lane
	// The reasons why no process can start a shard now, with a hold first. The list is empty if a
	// process can start one.
	Nobody  []message.Message `json:"nobody,omitempty"`
	Overdue *JobOverdue       `json:"overdue,omitempty"` // nil: no run is known to be overdue
	Colors  []JobColor        `json:"colors"`
	Members []JobMember       `json:"members"`
	Items   []JobItem         `json:"items"`
	Error   message.Message   `json:"error,omitzero"` // in a list of jobs: why this one cannot be read
}

// JobOverdue describes the scheduled runs of a job that should have started, and have not.
type JobOverdue struct {
	DueAt  time.Time `json:"dueAt"` // the oldest of their trigger times
	Shards int       `json:"shards"`
	// IsRunning means that a live process still works on the previous run of each of these shards.
	IsRunning bool `json:"running,omitempty"`
}

// String returns the description in one line.
func (o JobOverdue) String() string {
	text := fmt.Sprintf("the run of %s has not started on %d of the job's shards", message.Stamp(o.DueAt), o.Shards)
	if o.IsRunning {
		text += ", because the previous run has not ended"
	}
	return text
}

// JobNote is a request of an operator, with its author and reason.
type JobNote struct {
	At     time.Time `json:"at"`
	By     string    `json:"by"`
	Reason string    `json:"reason,omitempty"`
}

// String returns the author and the reason in one line, without the time.
func (n JobNote) String() string { return "by " + n.AuthorAndReason() }

// AuthorAndReason returns the author, followed by the reason if there is one.
func (n JobNote) AuthorAndReason() string {
	if n.Reason == "" {
		return n.By
	}
	return n.By + ": " + n.Reason
}

// JobInLane is a run that an operator requested in a lane.
type JobInLane struct {
	JobNote
	Lane    string `json:"lane"`
	Serving string `json:"serving,omitempty"` // the lane that runs the shards; "": the baseline
	Nobody  string `json:"nobody,omitempty"`  // why no process runs the shards
}

// Who returns a text that says which processes run the shards.
func (r *JobInLane) Who() string {
	switch {
	case r.Nobody != "":
		return "nobody: " + r.Nobody
	case r.Serving != "":
		return "served by lane " + r.Serving
	}
	return "served by the baseline"
}

// JobColor describes the effect of the rules on the processes of a colour.
type JobColor struct {
	Color     sdk.Color `json:"color"`
	Stage     sdk.Stage `json:"stage"`
	Processes int       `json:"processes"`
	Runs      bool      `json:"runs"` // its processes may start shards
	Rule      string    `json:"rule"` // the rule that decides this
}

// JobMember is a process that has the job.
type JobMember struct {
	ID         string    `json:"id"`
	Color      sdk.Color `json:"color"`
	Lane       string    `json:"lane,omitempty"` // lane of the process; it runs the shards requested there
	Host       string    `json:"host"`
	Version    string    `json:"version,omitempty"`
	Definition string    `json:"definition"`
	Same       bool      `json:"same"` // its definition is the one in force
	Runs       bool      `json:"runs"` // it may start shards
}

// JobItem is a shard with its newest run.
type JobItem struct {
	Item  int       `json:"item"`
	Next  string    `json:"next,omitempty"` // ID of the member that runs it at the next trigger time
	Fire  time.Time `json:"fire,omitzero"`
	State string    `json:"state"`
	// Lane is the lane in which the newest run was requested, or "". InLane is the trigger time of
	// the newest run in a lane, like Fire for other runs.
	Lane   string    `json:"lane,omitempty"`
	InLane time.Time `json:"inLane,omitzero"`
	By     string    `json:"by,omitempty"` // ID of the process that runs it or ran it last
	Host   string    `json:"host,omitempty"`
	Token  int64     `json:"token,omitempty"`
	Note   string    `json:"note,omitempty"`
	// Cut means that an abort, a stop or a crash has ended the newest run early.
	Cut bool `json:"cut,omitempty"`
}

// The states of a [JobItem].
const (
	ItemRunning    = "running"
	ItemIdle       = "idle"
	ItemNever      = "never" // has never run
	ItemUnreadable = "unreadable"
)

// LastFire returns the trigger time of the newest run of all shards. It is zero if none has run.
func (j *Job) LastFire() (last time.Time) {
	for _, it := range j.Items {
		if it.Fire.After(last) {
			last = it.Fire
		}
	}
	return last
}
