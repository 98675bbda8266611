// Package inventory defines the section of a report that lists what the code of a process has:
// interfaces, subscriptions and jobs. Adapters write it, and control compares the colours by it.
//
// Package internal/control/preflight/difference makes the comparison, and internal/control/preflight selects the unsafe differences.
// The store refuses those. For the others, it publishes what a colour lacks.
package inventory

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
)

// Section is the name of the section, and of the parts that write it.
const Section = "inventory"

// maxBytes is the size limit of sdk.SectionPart.
const maxBytes = 4 << 10

// Inventory is what one part of a process has, or the whole process.
type Inventory struct {
	// Interfaces maps the provided interfaces to their methods. A name has the form
	// interface[:version[:group]]. The methods are empty if they are unknown.
	Interfaces map[string][]string `json:"interfaces,omitempty"`
	// References lists the interfaces and services that the process may call.
	References []string `json:"references,omitempty"`
	// Groups has the base consumer groups by name.
	Groups map[string]Group `json:"groups,omitempty"`
	// Jobs maps the jobs to their schedule and shards. The text is "" if they are unknown.
	Jobs map[string]string `json:"jobs,omitempty"`
	// Shards has the number of shards of each job that can follow the share.
	Shards map[string]int `json:"shards,omitempty"`
	// IsCut means that interfaces or references are missing, because the section would be too large.
	IsCut bool `json:"cut,omitempty"`
}

// Group is a base consumer group.
type Group struct {
	// IsBroadcast means that each process receives every message, so processes share nothing.
	IsBroadcast bool                    `json:"broadcast,omitempty"`
	Topics      map[string]Subscription `json:"topics,omitempty"`
	// DividesQueues means that the members can divide their queues by the share.
	DividesQueues bool `json:"divides,omitempty"`
}

// Subscription is the subscription of a group to one topic.
type Subscription struct {
	Selector Selector `json:"selector,omitempty"`
	// HasColors means that messages with a colour belong to the coloured groups.
	HasColors bool `json:"colors,omitempty"`
	// Queues is the number of the topic's queues; 0: unknown.
	Queues int `json:"queues,omitempty"`
	// IsMissing means that the topic has not existed since the process subscribed to it.
	IsMissing bool `json:"missing,omitempty"`
}

// Part returns the function for an sdk.SectionFunc that reports the result of current.
func Part(current func() Inventory) func() any {
	return func() any { return current().truncatedToSizeLimit() }
}

// truncatedToSizeLimit returns an inventory that fits into a section. One that is too large first loses methods
// and the text of selectors, and then interfaces and references.
func (in Inventory) truncatedToSizeLimit() Inventory {
	if in.isWithinSizeLimit() {
		return in
	}
	if in = in.withoutDetails(); in.isWithinSizeLimit() {
		return in
	}
	return Inventory{IsCut: len(in.Interfaces)+len(in.References) > 0}
}

func (in Inventory) isWithinSizeLimit() bool {
	text, err := json.Marshal(in)
	return err == nil && len(text) <= maxBytes
}

// withoutDetails returns a copy without methods, and with digests in place of selectors.
func (in Inventory) withoutDetails() Inventory {
	short := Inventory{Interfaces: map[string][]string{}, References: in.References, Groups: map[string]Group{}, Jobs: in.Jobs, Shards: in.Shards}
	for name := range in.Interfaces {
		short.Interfaces[name] = nil
	}
	for name, g := range in.Groups {
		g.Topics = maps.Clone(g.Topics)
		for topic, s := range g.Topics {
			if s.Selector != All {
				s.Selector = Selector(fmt.Sprintf("digest %.8x", sha256.Sum256([]byte(s.Selector))))
			}
			g.Topics[topic] = s
		}
		short.Groups[name] = g
	}
	return short
}

// InterfaceName returns the name of an interface from a text of the form interface:version:group,
// in which the last parts may be empty.
func InterfaceName(key string) string { return strings.TrimRight(key, ":") }

// WithoutMethods returns a section without the names of methods. It returns other JSON as it is.
func WithoutMethods(section []byte) []byte {
	var in Inventory
	if json.Unmarshal(section, &in) != nil {
		return section
	}
	for name := range in.Interfaces {
		in.Interfaces[name] = nil
	}
	if short, err := json.Marshal(in); err == nil {
		return short
	}
	return section
}
