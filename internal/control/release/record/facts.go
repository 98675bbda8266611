package record

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
)

// Facts is what the runner has observed during a release. The document has the fields without a name in YAML in
// another place; see [train].
type Facts struct {
	// The services and their versions.

	// Before and After have the version of each service in the old and in the new code. A version is
	// "" if the processes report none, or several. A service that the code does not have is missing.
	Before map[string]string `yaml:"before,omitempty" json:"before,omitempty"`
	After  map[string]string `yaml:"after,omitempty" json:"after,omitempty"`
	// Patched has the version of each unchanged service that its team has changed during the release.
	Patched map[string]string `yaml:"-" json:"-"`
	// Down has the services that were down when the release or its rollback began, with their last
	// known versions. A controller adds later outages. No step waits for their old code.
	Down map[string]string `yaml:"down,omitempty" json:"down,omitempty"`
	// External lists the services without the SDK. They are not down when their guard stops reporting.
	External []string `yaml:"external,flow,omitempty" json:"external,omitempty"`
	// Joined lists the running services that the channel gets because the plan has a version for them.
	Joined []string `yaml:"-" json:"-"`
	// Path has the services outside the channel whose releases can make its requests fail, as known at the beginning.
	Path reporting.Path `yaml:"path,flow,omitempty" json:"-"`
	// Config lists the configuration documents of the release.
	Config ConfigChanges `yaml:"config,omitempty" json:"config,omitempty"`

	// The kind of the release, and what its operators have allowed.

	// SkipsRamp means that the new code gets all traffic at once, because the old code serves nothing.
	SkipsRamp bool `yaml:"skipsRamp,omitempty" json:"skipsRamp,omitempty"`
	// IsRevert means that the release only returns services to their previous versions.
	IsRevert bool `yaml:"revert,omitempty" json:"revert,omitempty"`
	// RollsBackByItself means that a runner may roll back after an abort by a gate. Version 0.10.0 drops it when it
	// changes the record, and its operator then expects the release to wait.
	RollsBackByItself bool `yaml:"rollsBackByItself,omitempty" json:"rollsBackByItself,omitempty"`
	// Postponed has the overrides of a step that the release has left to ramp again.
	Postponed Postponed `yaml:"postponed,omitempty" json:"-"`
	// Warning says that the plan repeats an earlier release, replaces a newer one, or leaves out a part of the one that it fixes.
	Warning string `yaml:"warning,omitempty" json:"warning,omitempty"`
	// Inherited is zero unless the release has replaced another one.
	Inherited Inherited `yaml:"-" json:"-"`
	// Approved is the result of [Record.ApprovedServices].
	Approved []string `yaml:"-" json:"-"`
	// AllowsNeutral means that an operator accepts processes without a colour for the rest of the release; see
	// store.WithNeutral. Version 0.10.0 drops it when it changes the record.
	AllowsNeutral bool `yaml:"-" json:"-"`

	// The deployments.

	// UsualDeployment is the time of a deployment in the earlier releases; 0: unknown.
	UsualDeployment time.Duration `yaml:"-" json:"-"`
	// SameProgram lists the changed services whose new code runs the old program. DeploymentOutput then has the end
	// of the output of deploy.command.
	SameProgram      []string `yaml:"sameProgram,flow,omitempty" json:"sameProgram,omitempty"`
	DeploymentOutput string   `yaml:"deploymentOutput,omitempty" json:"deploymentOutput,omitempty"`

	// The findings about the new code.

	// Differences lists the first 100 differences of the new code.
	Differences []difference.Difference `yaml:"differences,omitempty" json:"differences,omitempty"`
	// Results has the last verdict on each service with the new code.
	Results map[string]Result `yaml:"-" json:"-"`
	// ResultsAtStop replaces Results in displays; see [Record.RecordResultsAtStop].
	ResultsAtStop map[string]Result `yaml:"-" json:"-"`
	// Suspicions has the last suspicions of the gate health, oldest first.
	Suspicions []Suspicion `yaml:"-" json:"-"`
	// Cause is the worst operation of a release that has stopped or gone back; nil if none stands out.
	Cause *cause.Cause `yaml:"cause,omitempty" json:"cause,omitempty"`
	// Gaps lists the work that the release has not controlled, or could not judge.
	Gaps Gaps `yaml:"gaps,omitempty" json:"gaps,omitempty"`

	// The drains, and the work that they have left.

	// Drains lists the last 20 certificates.
	Drains []Drain `yaml:"drains,omitempty" json:"drains,omitempty"`
	// DeadLetters counts the messages that have failed for the last time during the release.
	DeadLetters []DeadLetters `yaml:"deadLetters,omitempty" json:"deadLetters,omitempty"`
	// Unstopped names the new code that the last abort or way back could not stop, with the remedy.
	Unstopped string `yaml:"unstopped,omitempty" json:"unstopped,omitempty"`
}

// MaxDifferences limits [Facts.Differences].
const MaxDifferences = 100

// Inherited is what a release knows of the releases that it has replaced. It cannot be observed again.
type Inherited struct {
	// Changes has what they have changed: from the version before the first of them, to the last other one.
	Changes map[string]VersionPair
	// Contested lists the services for which an interrupted deployment has requested another version.
	Contested []string
	// Offered lists the services, interfaces and methods that they have added.
	Offered []difference.Difference
	// Evidence has what they have shown of the services that keep their new version.
	Evidence map[string]ramp.Evidence
	// HasNoDeployment means that their deployments have only returned errors.
	HasNoDeployment bool
	// UntouchedUntil is the time until which the first colour had the old code; zero: unknown.
	UntouchedUntil time.Time
}

// VersionPair is the change of a service from one version to another.
type VersionPair struct {
	From string `yaml:"from"`
	To   string `yaml:"to"`
}

func (v VersionPair) isDistinct() bool { return v.From != "" && v.To != "" && v.From != v.To }

// dropDetails removes the facts that only displays need, and those that the next step observes again.
func (f *Facts) dropDetails() {
	f.After, f.Drains, f.Gaps, f.Cause, f.DeadLetters, f.SameProgram = nil, nil, nil, nil, nil, nil
	f.Path = reporting.Path{}
	f.Warning, f.Unstopped, f.DeploymentOutput = "", "", ""
}
