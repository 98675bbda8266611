package plan

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
)

// Deploy configures how new code gets to a drained colour. Exactly one of Command, URL, Manual and
// Controller is set, unless the plan changes only configuration.
type Deploy struct {
	// Command is a shell command. It gets its parameters in the environment variables
	// BLUE_GREEN_CHANNEL, _RELEASE, _RELEASE_STAGE, _COLOR, _SERVICES (separated by spaces),
	// _ADD, _REMOVE, _RESTORE, _WITNESS, _VERSIONS, _FENCE and, with batches, _BATCH.
	Command string `yaml:"command,omitempty" json:"command,omitempty"`
	// URL receives a POST request with the same parameters as JSON.
	URL string `yaml:"url,omitempty" json:"url,omitempty"`
	// Manual waits until an operator confirms that the deployment is done.
	Manual bool `yaml:"manual,omitempty" json:"manual,omitempty"`
	// Controller is set in the plans that a controller writes for itself.
	Controller *Controller `yaml:"controller,omitempty" json:"controller,omitempty"`
	// Versions has the wanted version of each service that the release changes. All others keep their versions.
	// A version names one build, so a working process that has it need not restart. Versions replaces Services
	// and Version.
	Versions map[string]string `yaml:"versions,omitempty" json:"versions,omitzero" input:"explicit"`
	// Services lists the services that get new code; empty: all services of the channel. At the end
	// of the deployment, all their processes must have been restarted.
	Services []string `yaml:"services,omitempty" json:"services,omitempty" input:"name"`
	// Batches makes Command or URL restart a few processes at a time; nil: one call for all
	// processes. Each call gets the list of its processes, see run.Deployment.
	Batches *batch.Rule `yaml:"batches,omitempty" json:"batches,omitempty"`
	// Timeout limits a deployment, including the time until all processes are back and warm.
	Timeout time.Duration `yaml:"timeout,omitempty" json:"timeout,omitempty"`
	// Version is the version that the new processes must report. If it is empty, the processes of
	// each service must report the same version.
	Version string `yaml:"version,omitempty" json:"version,omitempty"`
	// Warm is the minimum time since the start of a new process before it is opened.
	Warm time.Duration `yaml:"warm,omitempty" json:"warm,omitempty"`
}

// Method is the kind of a deployment: a [Command], a [URL], [ByHand] or a pointer to a [Controller].
// Package release executes it.
type Method interface{ settings }

// ByHand is the [Method] in which an operator deploys.
type ByHand struct{}

func (ByHand) validate(*validationErrors, string) {}
func (ByHand) sideEffects(string) []Effect        { return nil }

// Controller is the [Method] in which a controller deploys the code and scales the colours. Only
// that controller executes the steps of the release: see release.WithController.
type Controller struct {
	// Name identifies the controller's object, such as namespace/name on Kubernetes.
	Name string `yaml:"name" json:"name"`
	// From has the version of each service in the old code, and To the version in the new code.
	From map[string]string `yaml:"from" json:"from"`
	To   map[string]string `yaml:"to" json:"to"`
}

func (c *Controller) validate(v *validationErrors, field string) {
	v.require(c.Name != "", field+".name", textMissing)
	v.require(len(c.From) > 0, field+".from", textNoVersions)
	v.require(len(c.To) > 0, field+".to", textNoVersions)
}

func (*Controller) sideEffects(string) []Effect { return nil }

// methodFields lists all kinds of deployments.
func (d Deploy) methodFields() []oneOfField[Method] {
	return []oneOfField[Method]{
		{"command", d.Command != "", Command(d.Command)},
		{"url", d.URL != "", URL(d.URL)},
		{"manual", d.Manual, ByHand{}},
		{"controller", d.Controller != nil, d.Controller},
	}
}

// Method returns how the code is deployed. It returns nil if the plan sets no method, or several.
func (d Deploy) Method() Method { return oneOfValue(d.methodFields()) }

func (d Deploy) validate(v *validationErrors) {
	validateOneOf(v, "deploy", d.methodFields())
	if b := d.Batches; b != nil {
		v.require(!d.Manual, "deploy.batches", textBatchesByHand)
		v.require(d.Controller == nil, "deploy.batches", textBatchesByController)
		if err := b.Sizes.Validate(); err != nil {
			v.require(false, "deploy.batches", textCause, err)
		}
	}
}
