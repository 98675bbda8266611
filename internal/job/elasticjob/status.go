package elasticjob

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// State is how far a job is drained from a colour.
type State uint8

// The states. If several apply, the status shows the last one in this list.
const (
	Active   State = iota // the colour is at stage full: its servers run the job
	Drained               // nothing runs, and nothing will start
	Draining              // something runs or may start; this ends without intervention
	Held                  // a server is not disabled, because no other server would run the job
	Unknown               // ZooKeeper does not show whether something runs
	Stuck                 // the drain cannot finish without intervention
)

var stateNames = [...]string{"active", "drained", "draining", "held", "unknown", "stuck"}

// String returns the state's name.
func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return fmt.Sprintf("state(%d)", uint8(s))
}

// MarshalText returns the state's name.
func (s State) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Status is the last known state of all jobs.
type Status struct {
	// Err is the reason why the status is outdated: ZooKeeper is unreachable, or the namespace
	// cannot be read.
	Err  error
	Jobs []JobStatus // sorted by job, blue first; only colours with a client
}

// JobStatus is the state of one job for one colour.
type JobStatus struct {
	Job     string    `json:"job"`
	Color   sdk.Color `json:"color"`
	State   State     `json:"state"`
	Running int       `json:"running"` // number of running items
	// Starts counts the items that were seen running on the colour. It grows only while a colour is
	// drained, because jobs are not checked otherwise.
	Starts int64 `json:"starts"`
	// Reasons explain why the job is not in the state that the rules require, the most severe
	// first.
	Reasons []Reason `json:"reasons,omitempty"`
	// Warnings name limits of the guarantees that a drain of the job gives.
	Warnings []string `json:"warnings,omitempty"`

	failoverCount int // items that are being taken over and do not run yet
}

// Reason is one cause that prevents a job from being drained.
type Reason struct {
	State State     `json:"state"`          // the state that results from it
	Item  int       `json:"item"`           // -1 if it concerns no particular item
	Node  string    `json:"node,omitempty"` // address, or address@-@process
	Text  string    `json:"text"`
	Since time.Time `json:"since,omitzero"` // when this program first saw it
}

// String returns one line with shard, server, text and time.
func (r Reason) String() string {
	var b strings.Builder
	switch {
	case r.Item >= 0 && r.Node != "":
		fmt.Fprintf(&b, "shard %d on %s: ", r.Item, r.Node)
	case r.Item >= 0:
		fmt.Fprintf(&b, "shard %d: ", r.Item)
	case r.Node != "":
		b.WriteString(r.Node + ": ")
	}
	b.WriteString(r.Text)
	if !r.Since.IsZero() {
		b.WriteString(", since " + r.Since.Format(time.TimeOnly))
	}
	return b.String()
}

// String returns one line with the job, its state and the reasons.
func (s JobStatus) String() string {
	reasons := make([]string, len(s.Reasons))
	for i, r := range s.Reasons {
		reasons[i] = r.String()
	}
	text := fmt.Sprintf("%s/%s %s", s.Job, s.Color, s.State)
	if len(reasons) > 0 {
		text += ": " + strings.Join(reasons, "; ")
	}
	return text
}

// equal reports whether two statuses have the same content.
func (s JobStatus) equal(o JobStatus) bool {
	return s.State == o.State && s.Running == o.Running && s.failoverCount == o.failoverCount && s.Starts == o.Starts &&
		slices.Equal(s.Reasons, o.Reasons) && slices.Equal(s.Warnings, o.Warnings)
}
