package store

import (
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Certificate states that no process of a colour has any work left in a channel: no requests,
// messages or job shards. It contains the evidence. For a withdrawn colour, it states that the
// colour may be deployed, and lists the work that was abandoned.
type Certificate struct {
	Channel  string    `json:"channel"`
	Color    sdk.Color `json:"color"`
	Drained  bool      `json:"drained"`  // false: a wait was forced
	Out      int64     `json:"out"`      // the revision at which the certification began; the colour was already out
	Revision int64     `json:"revision"` // the revision of the last round of reports
	Hash     string    `json:"hash"`     // of the document with that revision
	At       time.Time `json:"at"`
	By       string    `json:"by"`
	Quiet    string    `json:"quiet"` // how long no work has started
	// Forced lists the waits that the operator has forced to end.
	Forced []string `json:"forced,omitempty"`
	// Deadline is set if the colour was withdrawn: see [sdk.Drain].
	Deadline time.Time `json:"deadline,omitzero"`
	// Abandoned lists the work that had not ended at the deadline, and the processes whose work is
	// unknown. It has at most 100 entries; MoreAbandoned counts the others.
	Abandoned     []fleet.Blocker `json:"abandoned,omitempty"`
	MoreAbandoned int             `json:"moreAbandoned,omitempty"`
	// Finishing lists the jobs whose runs an abort has let finish. A restart of their processes should wait for them.
	Finishing []fleet.Blocker `json:"finishing,omitempty"`
	// Uncovered describes work that may still run on the hosts of the colour, because no process
	// reports it.
	Uncovered []message.Message `json:"uncovered,omitempty"`
	// Consuming lists the consumer groups that still had a consumer without the SDK on a host of the colour.
	Consuming []string `json:"consuming,omitempty"`
	// Dead lists the processes that were declared dead, each with the author of the declaration.
	Dead   []roster.Death `json:"dead,omitempty"`
	Roster []Evidence     `json:"roster"`
	// Processes has, for each service, the number of processes of the colour before the
	// deployment. After the deployment there must be as many again. External instances count,
	// and their guards do not.
	Processes map[string]int `json:"processes,omitempty"`
	// MixedGroups has the registry groups of each service whose processes were in disjoint ones.
	MixedGroups map[string][]string `json:"mixedGroups,omitempty"`
	Revoked     *Revocation         `json:"revoked,omitempty"`
}

// State returns the word with which displays describe the certificate: revoked, forced, working or drained. A colour is
// working if it has [Certificate.RemainingWork].
func (c *Certificate) State() string {
	switch {
	case c.Revoked != nil:
		return "revoked"
	case !c.Drained:
		return "forced"
	case c.RemainingWork() != "":
		return "working"
	}
	return "drained"
}

// listExternalServices returns the services of the colour that have no SDK, sorted. The work inside them is unknown.
func (c *Certificate) listExternalServices() (services []string) {
	for _, e := range c.Roster {
		if e.Own && e.Version == sdk.Guarded {
			services = append(services, e.Service)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// RemainingWork says what the colour still does or may do, because no drain stops it. It returns "" if there is no
// sign of such work. Only then is a restart known to be safe.
func (c *Certificate) RemainingWork() string {
	if len(c.Consuming) > 0 {
		return "still consumes messages without the SDK, as consumer group " + strings.Join(c.Consuming, ", ")
	}
	if services := c.listExternalServices(); len(services) > 0 {
		return "may still run consumers and timers in the external instances of " + strings.Join(services, ", ")
	}
	return ""
}

// Evidence is the last report of one process of the roster.
type Evidence struct {
	Service   string    `json:"service"`
	Color     sdk.Color `json:"color"`
	Host      string    `json:"host"`
	PID       int       `json:"pid"`
	Boot      string    `json:"boot"`
	Version   string    `json:"version,omitempty"`
	Seq       int64     `json:"seq"`
	At        time.Time `json:"at"`
	Converged int64     `json:"converged"`
	InFlight  int64     `json:"inFlight"`
	Starts    int64     `json:"starts"`
	Own       bool      `json:"own"` // the process belongs to the certified colour and a service of the channel
	// IsExternal is true for an instance that a guard lists. PID is its port, and its work is unknown.
	IsExternal bool `json:"external,omitempty"`
	// Abandoned is true if work of the process was abandoned. It cannot revoke the certificate.
	Abandoned bool `json:"abandoned,omitempty"`
	// Parts lists the adapters of the process: rpc, mq, job …
	Parts []string `json:"parts,omitempty"`
	// Work is the state of the consumer groups and jobs, for a process with Own set. It may be
	// empty if Parts has neither mq nor job.
	Work []Work `json:"work,omitempty"`
}

// Work is the evidence of one consumer group or job. See [sdk.Work].
type Work struct {
	Kind     string `json:"kind"` // mq or job
	Name     string `json:"name,omitempty"`
	Drained  bool   `json:"drained"`
	Running  int64  `json:"running"`
	Pending  int64  `json:"pending"`
	Starts   int64  `json:"starts"`
	Revision int64  `json:"revision"`
	State    string `json:"state,omitempty"`
}

// Revocation contains the reasons why a certificate is not valid any more.
type Revocation struct {
	At  time.Time       `json:"at"`
	Why []fleet.Blocker `json:"why"`
}
