package plan

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file writes a plan in the form that version 0.10.0 needs. That version refuses a stored plan with an unknown
// field, and reads a missing field as [ParseStored] does.

// Supplement has the parts of a plan that its stored text lacks. A release stores it next to the text.
//
// A new field of a plan goes here, and into supplementFields. Version 0.10.0 drops it when it changes the release, so
// its zero value must mean what that version does.
type Supplement struct {
	MigratesByDefault bool `yaml:"migratesByDefault,omitempty"`
	IsIdle            bool `yaml:"idle,omitempty"`
	KeepsAborted      bool `yaml:"keepAborted,omitempty"`
	// ForbidsWitness applies to a text that leaves verify.witness out. Only version 0.10.0 writes such a text.
	ForbidsWitness bool `yaml:"forbidsWitness,omitempty"`
}

// supplementFields lists the fields of a plan and of its stages that only the [Supplement] stores.
var supplementFields = []string{"idle", "keepAborted"}

// Supplement returns what the result of [WriteDefaults] lacks.
func (p *Plan) Supplement() Supplement {
	return Supplement{MigratesByDefault: p.migratesByDefault, IsIdle: p.Idle, KeepsAborted: p.KeepAborted}
}

// WriteDefaults returns the text of a plan with the defaults of one stage written out. [ParseStored] and version 0.10.0
// read it as [ParseStage] reads the given text, apart from its [Supplement].
func WriteDefaults(text, stage string) (string, error) {
	whole, err := readEdited(text, nil)
	if err != nil {
		return "", err
	}
	p, err := whole.selectStage(stage)
	if err != nil {
		return "", err
	}
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return "", err
	}
	document = *withoutAliases(&document)
	root := document.Content[0]
	own := root // a default that fits this stage could make another one invalid
	if stage != "" {
		own = fieldOf(root, "stages").Content[slices.Index(whole.StageNames(), stage)]
		inherit(own, root, "ramp", "verify")
	}
	hold := p.Ramp.Hold.String()
	if p.Ramp.Hold == fields.Auto {
		hold = "auto"
	}
	steps := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, share := range p.Ramp.Steps {
		steps.Content = append(steps.Content, scalar(share))
	}
	if name := fieldOf(root, "release"); name.Value != p.Release {
		*name = *quoted(p.Release)
	}
	*fieldOf(root, "first") = *scalar(p.First)
	*fieldOf(own, "ramp", "startRate") = *scalar(p.Ramp.StartRate)
	*fieldOf(own, "ramp", "steps") = *steps
	*fieldOf(own, "ramp", "hold") = *scalar(hold)
	*fieldOf(own, "verify", "witness") = *scalar(p.Verify.AllowsWitness())
	*fieldOf(root, "messages", "ramp") = *scalar(p.Messages.Ramp)
	*fieldOf(root, "jobs", "ramp") = *scalar(p.Jobs.Ramp)
	for _, name := range supplementFields {
		removeKey(root, name)
		for i := range whole.Stages {
			removeKey(fieldOf(root, "stages").Content[i], name)
		}
	}
	return sdk.Render(&document)
}
