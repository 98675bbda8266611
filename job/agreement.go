package job

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrAgreement reports that the document of a job cannot be read.
var ErrAgreement = message.DeclareError("damage.agreement.v2", "invalid agreement")

// Agreement is the document of a job, which all processes of the service share. The first of the
// members that may run the job keeps it up to date. Operators change it to pause the job or
// to request a run.
type Agreement struct {
	APIVersion string     `yaml:"apiVersion"`
	Service    string     `yaml:"service"`
	Job        string     `yaml:"job"`
	Revision   int64      `yaml:"revision"` // increases by 1 with each publish
	Definition Definition `yaml:"definition"`
	Since      time.Time  `yaml:"since"`            // trigger times up to Since count as handled, regardless of the claims
	Owners     []string   `yaml:"owners,flow"`      // [Member].ID of the process that runs each shard; "" if there is none
	Rules      Basis      `yaml:"rules,omitempty"`  // rules on which the owners are based
	Hold       *Note      `yaml:"hold,omitempty"`   // prevents new runs while it is set
	Manual     *Note      `yaml:"manual,omitempty"` // newest run that an operator requested
	InLane     *Note      `yaml:"inLane,omitempty"` // newest run that an operator requested in a lane; independent of the others
}

// Basis identifies the traffic rules on which an agreement is based. A process that was
// disconnected detects by it that newer rules exist.
type Basis struct {
	Channel  string `yaml:"channel,omitempty"` // active channel of the service; "" if there was none
	Revision int64  `yaml:"revision,omitempty"`
}

// Definition is the schedule and the number of shards in the program. During a release, processes
// can have different definitions. They must not run the job at the same time, so one definition
// applies to all processes.
type Definition struct {
	Schedule string `yaml:"schedule"`
	Items    int    `yaml:"items"`
}

func (d Definition) String() string { return fmt.Sprintf("%d items, %s", d.Items, d.Schedule) }

// parseDefinition parses the result of String.
func parseDefinition(text string) (d Definition, ok bool) {
	items, schedule, ok := strings.Cut(text, " items, ")
	n, err := strconv.Atoi(items)
	return Definition{Schedule: schedule, Items: n}, ok && err == nil && n > 0 && n <= MaxItems
}

// Note records the operator that requested a change, and the reason.
type Note struct {
	At     time.Time `yaml:"at"`
	By     string    `yaml:"by"`
	Reason string    `yaml:"reason,omitempty"`
	Lane   string    `yaml:"lane,omitempty"` // lane in which to run the job, or [LaneOfColor]; "" to run it where the schedule does
}

// ParseAgreement parses the document of a job. It returns nil for an empty document.
func ParseAgreement(text string) (*Agreement, error) {
	if text == "" {
		return nil, nil //nolint:nilnil // there is none, and nothing is wrong
	}
	a := &Agreement{}
	if err := yaml.Unmarshal([]byte(text), a); err != nil {
		return nil, message.Because.NewError(ErrAgreement, err)
	}
	switch {
	case a.APIVersion != sdk.APIVersion:
		return nil, textAgreementVersion.NewError(ErrAgreement, a.APIVersion, sdk.ErrUnknownVersion)
	case a.Definition.Items < 1 || a.Definition.Items > MaxItems || len(a.Owners) > a.Definition.Items:
		return nil, textAgreementShards.NewError(ErrAgreement, a.Definition.Items, len(a.Owners))
	}
	return a, nil
}

// Document returns the agreement as text for publishing.
func (a *Agreement) Document() (string, error) { return sdk.Render(a) }

// DataID returns the name of a job's document. The member list of the job has the same name.
func DataID(service, job string) string {
	return "job." + strings.ReplaceAll(service, "/", "_") + "." + job
}

// ItemDataID returns the name of the document that contains the [Claim] of a shard.
func ItemDataID(service, job string, item int) string {
	return fmt.Sprintf("%s.%d", DataID(service, job), item)
}

// coversBaseline reports whether the agreement covers the baseline. The first process outside of lanes
// starts a new agreement if the existing one was created only for a run in a lane.
func (a *Agreement) coversBaseline() bool { return a != nil && len(a.Owners) > 0 }

// acceptsDefinition reports whether a process with the given definition may run the job. In a lane only the
// number of shards must match, because a shard of another division is different work.
func (a *Agreement) acceptsDefinition(definition, lane string) bool {
	if lane == "" {
		return definition == a.Definition.String()
	}
	d, ok := parseDefinition(definition)
	return ok && d.Items == a.Definition.Items
}

// nodes converts members to nodes for [Assign].
func (a *Agreement) nodes(members []Member, open func(Member) bool, lane string) []Node {
	nodes := make([]Node, len(members))
	for i, m := range members {
		nodes[i] = Node{ID: m.ID, Drained: !open(m) || !a.acceptsDefinition(m.Definition, lane)}
	}
	return nodes
}

// rebalance returns the agreement that matches the current members, or a itself if nothing changes.
// Members count as drained if open returns false for them. If there is no agreement yet, a is nil
// and rebalance uses own, the definition of this process.
//
// replace reports that no open member has the definition of the agreement, so that another
// definition must replace it. rebalance does not replace it: see [Job.nextAgreement].
func (a *Agreement) rebalance(members []Member, open func(Member) bool, ramp shardRamp, self sdk.Identity, job string, own Definition, now time.Time) (next *Agreement, replace bool) {
	if a == nil || !a.coversBaseline() && self.Lane == "" {
		begun := Agreement{APIVersion: sdk.APIVersion, Service: self.Service, Job: job}
		if a != nil {
			begun = *a
		}
		begun.Definition, begun.Since = own, now.UTC().Truncate(time.Second)
		a = &begun
	}
	fits, owners := hasOpenNode(a.nodes(members, open, "")), a.assign(members, open, ramp)
	if a.Revision > 0 && slices.Equal(owners, a.Owners) {
		return a, !fits
	}
	changed := *a
	changed.Owners = owners
	changed.Revision++
	return &changed, !fits
}

// withDefinition returns the agreement with a new definition. passed is the newest trigger time that was
// started under the previous definition.
func (a *Agreement) withDefinition(d Definition, passed time.Time) *Agreement {
	changed := *a
	changed.Revision++
	changed.Definition = d
	changed.Owners = make([]string, d.Items)
	if passed.After(a.Since) {
		changed.Since = passed.UTC()
	}
	return &changed
}

// isLeader reports whether self is the first of the members that may run the job. Only this process
// updates the agreement.
func isLeader(members []Member, open func(Member) bool, self string) bool {
	for _, m := range members { // sorted by ID
		if open(m) {
			return m.ID == self
		}
	}
	return false
}
