package input

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
)

// ReadPlan reads a plan from a file, or from the standard input if the name is "-". The plan needs neither a name nor
// versions, so a command that begins or previews a release uses [ReleaseFlags.ReadStages].
func ReadPlan(out *printer.Printer, name string) (string, *plan.Plan, error) {
	text, err := ReadYAML(out, name)
	if err != nil {
		return "", nil, err
	}
	p, err := plan.ParseUnnamed(text)
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, p, nil
}

// AddStageFlag adds the flag that selects one stage of a plan.
func AddStageFlag(cmd *cobra.Command, stage *string, usage string) {
	cmd.Flags().StringVar(stage, "stage", "", usage)
}

// Stage is one stage of a plan, or a plan without stages.
type Stage struct {
	*plan.Plan

	PlanText string // of the whole file
	Nacos    plan.Nacos
	IsManual bool   // an operator must start the stage
	Previous *Stage // the stage that must be completed first; nil for the first stage
	// Job has the flags that have given the plan its versions and its name.
	Job release.Job
	// ConfigFiles has the content of the files in the field config, after [ReadConfigFiles].
	ConfigFiles map[string]string
}

// SelectStages returns the stages of a plan, or only the selected one. A plan without stages counts as
// one stage.
func SelectStages(text string, p *plan.Plan, selected string) (all []*Stage, err error) {
	var previous *Stage
	for i, name := range p.StageNames() {
		q, err := p.At(name)
		if err != nil {
			return nil, err
		}
		s := &Stage{Plan: q, PlanText: text, Previous: previous}
		if name != "" {
			s.Nacos, s.IsManual = p.Stages[i].Nacos, p.Stages[i].Manual
		}
		if selected == "" || name == selected {
			all = append(all, s)
		}
		previous = s
	}
	if len(all) == 0 {
		_, err := p.At(selected)
		return nil, exit.AsUsageError(err)
	}
	return all, nil
}
