package plan

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Stage is one of the environments that a release passes through, such as pre-production and then
// production. Each stage has a release of its own, from the same file. A stage can begin when the
// previous one is completed. A field of a stage replaces the field of the plan with the same name;
// the values are not merged.
type Stage struct {
	Name string `yaml:"name" json:"name" input:"name"`
	// Manual means that an operator must start the stage.
	Manual bool `yaml:"manual,omitempty" json:"manual,omitempty"`
	// Nacos is the Nacos server that stores the stage's rules. Empty fields keep the values of the
	// server on which the plan is applied.
	Nacos Nacos `yaml:"nacos,omitempty" json:"nacos,omitzero"`

	Channel     string         `yaml:"channel,omitempty" json:"channel,omitempty" input:"name"`
	Replicas    map[string]int `yaml:"replicas,omitempty" json:"replicas,omitempty"`
	Config      []Config       `yaml:"config,omitempty" json:"config,omitempty"`
	Drain       *Ramp          `yaml:"drain,omitempty" json:"drain,omitempty"`
	Deploy      *Deploy        `yaml:"deploy,omitempty" json:"deploy,omitempty"`
	Ramp        *Ramp          `yaml:"ramp,omitempty" json:"ramp,omitempty"`
	Verify      *Verify        `yaml:"verify,omitempty" json:"verify,omitempty"`
	Balance     *Ramp          `yaml:"balance,omitempty" json:"balance,omitempty"`
	Idle        *bool          `yaml:"idle,omitempty" json:"idle,omitempty"`
	KeepAborted *bool          `yaml:"keepAborted,omitempty" json:"keepAborted,omitempty"`
	Gates       []Gate         `yaml:"gates,omitempty" json:"gates,omitempty"`
	Jitter      *time.Duration `yaml:"jitter,omitempty" json:"jitter,omitempty"`
	Waits       *Waits         `yaml:"waits,omitempty" json:"waits,omitempty"`
	Caps        *Caps          `yaml:"caps,omitempty" json:"caps,omitempty"`
	Notify      []Notify       `yaml:"notify,omitempty" json:"notify,omitempty"`
	TraceURL    *string        `yaml:"traceURL,omitempty" json:"traceURL,omitempty"`
}

// Nacos describes the Nacos server of a stage, as far as it differs from the one on which the plan
// is applied.
type Nacos struct {
	Address           string `yaml:"address,omitempty" json:"address,omitempty"` // host:port[,host:port]
	Namespace         string `yaml:"namespace,omitempty" json:"namespace,omitempty"`
	Registry          string `yaml:"registry,omitempty" json:"registry,omitempty"` // host:port[,host:port]
	RegistryNamespace string `yaml:"registryNamespace,omitempty" json:"registryNamespace,omitempty"`
	// FromEnv maps a variable such as BLUE_GREEN_NACOS_PASSWORD to the environment variable that
	// contains its value for this stage.
	FromEnv map[string]string `yaml:"fromEnv,omitempty" json:"fromEnv,omitempty"`
}

// ErrStage is wrapped by the error for a stage that the plan does not have.
var ErrStage = message.Declare("plan.no-such-stage", "no such stage").NewError()

// At returns the plan of the stage with the name. The name "" returns a plan that has no stages.
// The error wraps [ErrStage] and lists the existing stages.
func (p *Plan) At(name string) (*Plan, error) {
	q, err := p.selectStage(name)
	if err == nil && q != p {
		q.applyDefaults()
	}
	return q, err
}

func (p *Plan) selectStage(name string) (*Plan, error) {
	i := slices.IndexFunc(p.Stages, func(s Stage) bool { return s.Name == name })
	switch {
	case len(p.Stages) == 0 && name == "":
		return p, nil
	case i < 0:
		return nil, textUnknownStage.NewError(name, ErrStage, p.StageNames())
	}
	return p.mergeStage(&p.Stages[i]), nil
}

// StageNames returns the names of the stages in their order. For a plan without stages, it returns
// one empty name.
func (p *Plan) StageNames() []string {
	if len(p.Stages) == 0 {
		return []string{""}
	}
	names := make([]string, len(p.Stages))
	for i, s := range p.Stages {
		names[i] = s.Name
	}
	return names
}

// mergeStage returns the plan with the fields of the stage in place of its own.
func (p *Plan) mergeStage(s *Stage) *Plan {
	q := *p
	q.Stages, q.Stage, q.Gates = nil, s.Name, slices.Clone(p.Gates)
	if s.Channel != "" {
		q.Channel = s.Channel
	}
	if s.Replicas != nil {
		q.Replicas = s.Replicas
	}
	if s.Gates != nil {
		q.Gates = slices.Clone(s.Gates)
	}
	if s.Config != nil {
		q.Config = s.Config
	}
	if s.Notify != nil {
		q.Notify = s.Notify
	}
	overrideIfSet(&q.Drain, s.Drain)
	overrideIfSet(&q.Deploy, s.Deploy)
	overrideIfSet(&q.Ramp, s.Ramp)
	overrideIfSet(&q.Verify, s.Verify)
	overrideIfSet(&q.Balance, s.Balance)
	overrideIfSet(&q.Idle, s.Idle)
	overrideIfSet(&q.KeepAborted, s.KeepAborted)
	overrideIfSet(&q.Jitter, s.Jitter)
	overrideIfSet(&q.Waits, s.Waits)
	overrideIfSet(&q.Caps, s.Caps)
	overrideIfSet(&q.TraceURL, s.TraceURL)
	q.fillRamp()
	return &q
}

func overrideIfSet[T any](what, with *T) {
	if with != nil {
		*what = *with
	}
}

// overridesField reports whether the stage sets the field of a plan.
func (s *Stage) overridesField(field string) bool {
	return map[string]bool{
		"channel": s.Channel != "", "replicas": s.Replicas != nil, "config": s.Config != nil, "drain": s.Drain != nil, "deploy": s.Deploy != nil, "ramp": s.Ramp != nil,
		"verify": s.Verify != nil, "balance": s.Balance != nil, "gates": s.Gates != nil, "jitter": s.Jitter != nil, "waits": s.Waits != nil, "caps": s.Caps != nil, "notify": s.Notify != nil,
		"traceURL": s.TraceURL != nil,
	}[field]
}

// validateStages returns the problems of the stages and of each stage's plan. A problem in a field
// that the stage does not set belongs to the plan, and is reported once.
func (p *Plan) validateStages() error {
	var v validationErrors
	names, places := map[string]bool{}, map[message.Message]string{}
	for i := range p.Stages {
		s, field := &p.Stages[i], fmt.Sprintf("stages[%d]", i)
		v.require(gateNamePattern.MatchString(s.Name), field+".name", textBadName, s.Name, value.RuleOf(gateNamePattern))
		v.require(!names[s.Name], field+".name", textDuplicateStage, s.Name)
		names[s.Name] = true
		for variable, from := range s.Nacos.FromEnv {
			v.require(strings.HasPrefix(variable, "BLUE_GREEN_NACOS_") && from != "", field+".nacos.fromEnv."+variable, textBadNacosVariable)
		}
		q := p.mergeStage(s)
		place := textTarget.New(q.Channel, s.Nacos.Address, s.Nacos.Namespace)
		v.require(places[place] == "", field, textSameTarget, places[place], place)
		places[place] = s.Name
		for _, err := range unwrapJoined(q.Validate()) {
			if fe, ok := errors.AsType[*sdk.FieldError](err); ok {
				top, _, _ := strings.Cut(fe.Field, ".")
				top, _, _ = strings.Cut(top, "[")
				if s.overridesField(top) {
					err = &sdk.FieldError{Field: field + "." + fe.Field, Line: fe.Line, Err: fe.Err}
				}
			}
			if !slices.ContainsFunc(v, func(known error) bool { return known.Error() == err.Error() }) {
				v = append(v, err)
			}
		}
	}
	return errors.Join(v...)
}

// unwrapJoined returns the errors that were joined into err.
func unwrapJoined(err error) []error {
	if err == nil {
		return nil
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	return []error{err}
}
