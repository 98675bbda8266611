package plan

import (
	"cmp"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Supplement has the parts of a plan that its stored text may lack, above all those without a field in version 0.9.0.
// A release stores it next to the text.
type Supplement struct {
	MigratesByDefault bool `yaml:"migratesByDefault,omitempty"`
	IsIdle            bool `yaml:"idle,omitempty"`
	// ForbidsWitness applies to a text that leaves verify.witness out.
	ForbidsWitness bool `yaml:"forbidsWitness,omitempty"`
}

// Supplement returns what the result of [WriteDefaults] lacks.
func (p *Plan) Supplement() Supplement {
	return Supplement{p.migratesByDefault, p.Idle, !p.Verify.AllowsWitness()}
}

// ParseStored reads one stage of the plan of a stored release. A field that is left out means what it meant up to
// version 0.9.0: no ramp, no hold, no ramp or migration of messages and jobs, and a witness.
func ParseStored(text, stage string, s Supplement) (*Plan, error) {
	whole := &Plan{}
	if err := sdk.ReadStrict(text, whole); err != nil {
		return nil, message.AboutPlan.NewError(err)
	}
	p, err := whole.selectStage(stage)
	if err != nil {
		return nil, err
	}
	p.Verify.Witness = cmp.Or(p.Verify.Witness, new(!s.ForbidsWitness))
	p.Idle = s.IsIdle
	if s.MigratesByDefault {
		p.migrateByDefault()
	}
	p.applyDefaults()
	return p, nil
}

// WriteDefaults returns the text of a plan with the defaults of one stage written out. [ParseStored] and version 0.9.0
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
	removeKey(root, "idle")
	if stage != "" {
		for _, s := range fieldOf(root, "stages").Content {
			removeKey(s, "idle")
		}
	}
	return sdk.Render(&document)
}

func scalar(v any) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(v)} }

// fieldOf returns the value at a path. It adds the keys that are missing, and turns an empty value into a mapping.
func fieldOf(n *yaml.Node, path ...string) *yaml.Node {
	for _, name := range path {
		if n.Kind != yaml.MappingNode {
			*n = yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
		}
		if indexOfKey(n, name) < 0 {
			n.Content = append(n.Content, scalar(name), scalar("null"))
		}
		n = n.Content[indexOfKey(n, name)+1]
	}
	return n
}

func indexOfKey(mapping *yaml.Node, name string) int {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == name {
			return i
		}
	}
	return -1
}

func removeKey(mapping *yaml.Node, name string) {
	if i := indexOfKey(mapping, name); i >= 0 {
		mapping.Content = slices.Delete(mapping.Content, i, i+2)
	}
}

// inherit copies the fields that a stage lacks from its plan.
func inherit(stage, root *yaml.Node, names ...string) {
	for _, name := range names {
		if own, i := fieldOf(stage, name), indexOfKey(root, name); own.Kind != yaml.MappingNode && i >= 0 {
			*own = *withoutAliases(root.Content[i+1])
		}
	}
}

// withoutAliases returns a copy of a tree in which each alias and each merge key is replaced by its content, so that
// an edit changes only one place.
func withoutAliases(n *yaml.Node) *yaml.Node {
	n = cmp.Or(n.Alias, n)
	copied := *n
	copied.Anchor, copied.Content = "", nil
	if n.Kind == yaml.ScalarNode && n.Value == "" && n.ShortTag() == "!!null" { // inside braces, it would be written as ''
		copied.Value = "null"
	}
	var merged []*yaml.Node
	for i := 0; i < len(n.Content); i++ {
		child := withoutAliases(n.Content[i])
		if isMergeKey := n.Kind == yaml.MappingNode && i%2 == 0 && child.ShortTag() == "!!merge"; !isMergeKey {
			copied.Content = append(copied.Content, child)
			continue
		}
		i++
		if merged = []*yaml.Node{withoutAliases(n.Content[i])}; merged[0].Kind == yaml.SequenceNode {
			merged = merged[0].Content
		}
	}
	for _, source := range merged {
		for pair := range slices.Chunk(source.Content, 2) {
			if indexOfKey(&copied, pair[0].Value) < 0 {
				copied.Content = append(copied.Content, pair...)
			}
		}
	}
	return &copied
}
