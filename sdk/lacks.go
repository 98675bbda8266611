package sdk

import (
	"maps"
	"slices"
)

// Lack lists what one colour does not have during a release. Processes then do not wait for it.
// Control derives it from the reports of the processes.
type Lack struct {
	// Services lists the services of the channel that have no process of the colour on purpose: the
	// release adds or removes them.
	Services []string `yaml:"services,flow,omitempty" json:"services,omitempty"`
	// Interfaces lists the interfaces that only the other colour provides, each as
	// interface[:version[:group]].
	Interfaces []string `yaml:"interfaces,flow,omitempty" json:"interfaces,omitempty"`
	// Providers has the service of each of these interfaces, so that a caller can wait for its first
	// instance. Commands up to 0.4.0 do not write it.
	Providers map[string]string `yaml:"providers,flow,omitempty" json:"providers,omitempty"`
	// Groups lists the consumer groups that the colour does not take over. A base group is listed if
	// only the other colour has it. The group of the other colour is listed if this colour would skip
	// some of its messages. A worker is listed as service/group.
	Groups []string `yaml:"groups,flow,omitempty" json:"groups,omitempty"`
	// Jobs lists the jobs that only the other colour has, each as service/job.
	Jobs []string `yaml:"jobs,flow,omitempty" json:"jobs,omitempty"`
}

// IsZero reports whether the colour lacks nothing.
func (l Lack) IsZero() bool { return len(l.Services)+len(l.Interfaces)+len(l.Groups)+len(l.Jobs) == 0 }

func (l Lack) clone() Lack {
	return Lack{slices.Clone(l.Services), slices.Clone(l.Interfaces), maps.Clone(l.Providers), slices.Clone(l.Groups), slices.Clone(l.Jobs)}
}

// LackOf returns what a colour lacks. While the channel is idle, it lacks nothing.
func (c *Channel) LackOf(color Color) Lack {
	if c == nil || c.Lacks == nil || !c.IsActive() {
		return Lack{}
	}
	return c.Lacks.Of(color)
}

// HasOn reports whether the channel lists the service, and the colour does not lack it.
func (c *Channel) HasOn(service string, color Color) bool {
	return c.Has(service) && !slices.Contains(c.LackOf(color).Services, service)
}
