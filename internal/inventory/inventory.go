// Package inventory defines the section of a report that lists what the code of a process has:
// interfaces, subscriptions and jobs. Adapters write it, and control compares the colours by it.
package inventory

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Section is the name of the section, and of the parts that write it.
const Section = "inventory"

// maxBytes is the size limit of [sdk.SectionPart].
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
	// IsCut means that interfaces or references are missing, because the section would be too large.
	IsCut bool `json:"cut,omitempty"`
}

// Group is a base consumer group.
type Group struct {
	// IsBroadcast means that each process receives every message, so processes share nothing.
	IsBroadcast bool                    `json:"broadcast,omitempty"`
	Topics      map[string]Subscription `json:"topics,omitempty"`
}

// Subscription is the subscription of a group to one topic.
type Subscription struct {
	Selector Selector `json:"selector,omitempty"`
	// HasColors means that messages with a colour belong to the coloured groups.
	HasColors bool `json:"colors,omitempty"`
}

// Part is an [sdk.SectionPart] that reports the result of the function.
type Part func() Inventory

// Behind implements [sdk.Part].
func (Part) Behind(*sdk.Channel) []string { return nil }

// Section implements [sdk.SectionPart]. If the inventory is too large, the section first loses
// methods and the text of selectors, and then interfaces and references.
func (p Part) Section() any {
	in := p()
	if in.fits() {
		return in
	}
	if in = in.shortened(); in.fits() {
		return in
	}
	return Inventory{IsCut: len(in.Interfaces)+len(in.References) > 0}
}

func (in Inventory) fits() bool {
	text, err := json.Marshal(in)
	return err == nil && len(text) <= maxBytes
}

// shortened returns a copy without methods, and with digests in place of selectors.
func (in Inventory) shortened() Inventory {
	short := Inventory{Interfaces: map[string][]string{}, References: in.References, Groups: map[string]Group{}, Jobs: in.Jobs}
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

// Read returns the inventory of a process. Groups, topics and the names of jobs come from older
// fields of the report, so they are known for processes without this section too.
func Read(r *sdk.Report) Inventory {
	all := Inventory{Interfaces: map[string][]string{}, Groups: map[string]Group{}, Jobs: map[string]string{}}
	for _, c := range r.Messages.Consumers {
		g := Group{Topics: map[string]Subscription{}}
		for _, topic := range c.Topics {
			g.Topics[topic] = Subscription{}
		}
		all.Groups[c.Group] = g
	}
	for _, c := range r.Channels {
		for _, w := range c.Work {
			if w.Kind == sdk.KindJob && w.Name != "" {
				all.Jobs[w.Name] = ""
			}
		}
	}
	parts, err := sdk.ReadSections[Inventory](r, Section)
	all.IsCut = err != nil
	for _, in := range parts {
		maps.Copy(all.Interfaces, in.Interfaces)
		maps.Copy(all.Groups, in.Groups)
		maps.Copy(all.Jobs, in.Jobs)
		all.References, all.IsCut = append(all.References, in.References...), all.IsCut || in.IsCut
	}
	return all
}

// IsReported reports whether the SDK of a process writes the section. Such an SDK also follows
// [sdk.Channel.Lacks].
func IsReported(r *sdk.Report) bool { return slices.Contains(r.Caps, Section) }

// InterfaceName returns the name of an interface from a text of the form interface:version:group,
// in which the last parts may be empty.
func InterfaceName(key string) string { return strings.TrimRight(key, ":") }
