package sdk

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Reporting says how much the processes report about a release. Control derives it from the size of the
// fleet with each publish.
type Reporting struct {
	// Processes counts the processes of the channel and of its callers.
	Processes int `yaml:"processes" json:"processes"`
	// WitnessBytes limits the counters of a witness: a process that reports each method and route.
	// BriefBytes limits those of the other processes, which report sums.
	WitnessBytes int `yaml:"witnessBytes" json:"witnessBytes"`
	BriefBytes   int `yaml:"briefBytes,omitempty" json:"briefBytes,omitempty"`
	// Witnesses has the highest rank of a witness by service/colour. A rank is a 16-bit hash of the boot ID.
	// Without an entry, all processes are witnesses. An entry without a colour also makes its service a neighbour: a
	// service outside the channel that counts the calls and messages of the channel by their colour.
	Witnesses map[string]int `yaml:"witnesses,omitempty" json:"witnesses,omitempty"`
	// Sample is the number of ranks whose processes report the requests of [Release.Trial] within seconds;
	// 0: all ranks. Witnesses do so for both colours.
	Sample int `yaml:"sample,omitempty" json:"sample,omitempty"`
	// Unrelated lists the services of other channels that do not call this one. The release does not read their
	// reports. UnrelatedProcesses counts their processes, and UnrelatedJitter replaces [Release.Jitter] for them.
	Unrelated          []string `yaml:"unrelated,omitempty" json:"unrelated,omitempty"`
	UnrelatedProcesses int      `yaml:"unrelatedProcesses,omitempty" json:"unrelatedProcesses,omitempty"`
	UnrelatedJitter    Duration `yaml:"unrelatedJitter,omitempty" json:"unrelatedJitter,omitempty"`
}

func (r *Reporting) clone() *Reporting {
	if r == nil {
		return nil
	}
	d := *r
	d.Witnesses, d.Unrelated = maps.Clone(r.Witnesses), slices.Clone(r.Unrelated)
	return &d
}

// Concerns reports whether a release of the channel depends on the reports of a service.
func (c *Channel) Concerns(service string) bool {
	return c.Reporting == nil || !slices.Contains(c.Reporting.Unrelated, service) || c.Has(service)
}

// hasNeighbor reports whether a service counts its work by the colour that the work carries. A service of the channel
// does so too, because its base groups get the messages of both colours.
func (c *Channel) hasNeighbor(service string) bool {
	if c.Reporting == nil || c.Has(service) {
		return c.Has(service)
	}
	_, isListed := c.Reporting.Witnesses[service]
	return isListed
}

// triesCodeOnChosenUsers reports whether gray rules may choose the users of the code that a process has on trial. The
// rules of another channel may choose the same users, and that channel would take the faults of this code for its own.
func (r *Rules) triesCodeOnChosenUsers(id *Identity, other *Channel) bool {
	own := r.ActiveChannel(id.Service)
	if own == nil || own == other || id.Color == Neutral {
		return false
	}
	return id.Color == own.Release.Trial && len(own.Entry)+len(own.Rings) > 0 && len(other.Entry)+len(other.Rings) > 0
}

// isWitness reports whether a process reports each of its methods and routes.
func (c *Channel) isWitness(id *Identity) bool {
	if c.Reporting == nil || len(c.Reporting.Witnesses) == 0 {
		return true
	}
	highest, isLimited := c.Reporting.Witnesses[id.Service+"/"+id.Color.String()]
	if !isLimited {
		highest, isLimited = c.Reporting.Witnesses[id.Service]
	}
	return !isLimited || outcome.Rank(id.Boot) <= highest
}

// applyReporting sets what a process reports, and how soon.
func (c *Channel) applyReporting(r *outcome.Release, id *Identity) {
	if c.Reporting == nil {
		return
	}
	isWitness := c.isWitness(id)
	if r.Limit = (outcome.Limit{Bytes: c.Reporting.WitnessBytes}); !isWitness {
		r.Limit = outcome.Limit{Bytes: c.Reporting.BriefBytes, IsBrief: true}
	}
	if trial := c.Release.Trial; trial != Neutral && c.Share.Of(trial) > 0 {
		r.IsPrompt[trial] = isWitness || c.Reporting.Sample == 0 || outcome.Rank(id.Boot) < c.Reporting.Sample
		r.IsPrompt[trial.Other()] = isWitness
	}
}

// MayBrake reports whether a root may give a request the other colour in place of this one. The other colour
// must have a share: every drain begins with a share of 0, so the brake adds no work to a drain. c may be nil.
func (c *Channel) MayBrake(color Color) bool {
	return c != nil && c.IsActive() && color != Neutral && color == c.Release.Trial && c.Share.Blue > 0 && c.Share.Green > 0
}

// omitMethods removes the names of methods from the inventory of a process that is no witness.
func (r *Report) omitMethods(rules *Rules) {
	if ch := rules.ActiveChannel(r.Identity.Service); ch != nil && !ch.isWitness(&r.Identity) {
		for i, section := range r.Sections[inventory.Section] {
			r.Sections[inventory.Section][i] = inventory.WithoutMethods(section)
		}
	}
}
