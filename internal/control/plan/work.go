package plan

import (
	"regexp"
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Messages says how the consumers of the new code get their work.
type Messages struct {
	// Ramp divides the queues of base consumer groups by the share. Without it, the new code gets messages without a
	// colour only after the ramp. The default is true.
	Ramp bool `yaml:"ramp,omitempty" json:"ramp,omitempty"`
	// Only and Except limit Ramp to some groups, such as "order stock". The name of a service stands for all its groups.
	Only   []string `yaml:"only,omitempty" json:"only,omitempty"`
	Except []string `yaml:"except,omitempty" json:"except,omitempty"`
	// Migrate gives the subscriptions a consumer group for each colour in the first step. If it is left out, that
	// applies to the groups of changed services whose settings can be copied and whose dead letters nobody reads.
	Migrate bool `yaml:"migrate,omitempty" json:"migrate,omitempty"`
}

// Jobs says how the jobs of the new code get their work.
type Jobs struct {
	// Ramp divides the shards by the share, and gives the new code all runs at the full load. The default is true.
	Ramp bool `yaml:"ramp,omitempty" json:"ramp,omitempty"`
	// Only and Except limit Ramp to some jobs, such as "order settle". The name of a service stands for all its jobs.
	Only   []string `yaml:"only,omitempty" json:"only,omitempty"`
	Except []string `yaml:"except,omitempty" json:"except,omitempty"`
}

// workSelection has the fields that [Messages] and [Jobs] share.
type workSelection Jobs

func (p *Plan) selectionOf(kind string) workSelection {
	if kind == sdk.KindJob {
		return workSelection(p.Jobs)
	}
	return workSelection{p.Messages.Ramp, p.Messages.Only, p.Messages.Except}
}

// Ramps reports whether the plan lets a base group ([sdk.KindMQ]) or a job ([sdk.KindJob]) follow the share.
func (p *Plan) Ramps(kind, service, name string) bool {
	isIn := func(list []string) bool {
		return slices.Contains(list, service) || slices.Contains(list, service+" "+name)
	}
	s := p.selectionOf(kind)
	return s.Ramp && (len(s.Only) == 0 || isIn(s.Only)) && !isIn(s.Except)
}

var workNamePattern = regexp.MustCompile(`^\S+( \S+)?$`)

func (s workSelection) validate(v *validationErrors, field string) {
	v.require(s.Ramp || len(s.Only)+len(s.Except) == 0, field, textSelectionNeedsRamp)
	for _, name := range slices.Concat(s.Only, s.Except) {
		v.require(workNamePattern.MatchString(name), field, textBadWorkName, name)
	}
}
