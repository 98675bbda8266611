package plan

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Plan is one release of one channel.
type Plan struct {
	APIVersion string `yaml:"apiVersion" json:"apiVersion"`
	Channel    string `yaml:"channel" json:"channel" input:"name"`
	// Release is the name of the release. The default follows from deploy.versions.
	Release string `yaml:"release" json:"release" input:"name"`
	Note    string `yaml:"note,omitempty" json:"note,omitempty"`
	// First is the colour that gets the new code first; the default is blue.
	First sdk.Color `yaml:"first" json:"first"`
	// Add lists the services that only the new code has. The channel gets them when the release
	// begins, and loses them again if the release is given up.
	Add []string `yaml:"add,omitempty" json:"add,omitempty" input:"name"`
	// Remove lists the services that only the old code has. The channel loses them when the release
	// is completed.
	Remove []string `yaml:"remove,omitempty" json:"remove,omitempty" input:"name"`
	// Replicas is the minimum number of processes of each colour of a service, by "service" or
	// "service/colour". The default is 1. For a deployment, the default is the number of processes
	// in the certificate.
	Replicas map[string]int `yaml:"replicas,omitempty" json:"replicas,omitempty"`
	// OptionalReferences lists the interfaces and services to which the new code may refer although they have no
	// provider. Any other such reference keeps the new code from its first share.
	OptionalReferences []string `yaml:"optionalReferences,omitempty" json:"optionalReferences,omitempty" input:"name"`
	// Config lists the configuration documents that get new content. With it, Deploy needs no method.
	Config []Config `yaml:"config,omitempty" json:"config,omitempty"`

	Drain   Ramp   `yaml:"drain,omitempty" json:"drain"`
	Deploy  Deploy `yaml:"deploy" json:"deploy"`
	Ramp    Ramp   `yaml:"ramp,omitempty" json:"ramp"`
	Verify  Verify `yaml:"verify,omitempty" json:"verify"`
	Balance Ramp   `yaml:"balance,omitempty" json:"balance"`

	// Idle declares an environment that may have no requests. The release then waits for none, and does not ask
	// about untried services.
	Idle bool `yaml:"idle,omitempty" json:"idle,omitempty"`
	// KeepAborted keeps the processes of code that a gate has aborted, for debugging. The release then waits for an
	// operator, and does not roll back by itself.
	KeepAborted bool `yaml:"keepAborted,omitempty" json:"keepAborted,omitempty"`

	Messages Messages `yaml:"messages,omitempty" json:"messages,omitzero"`
	Jobs     Jobs     `yaml:"jobs,omitempty" json:"jobs,omitzero"`

	// Gates are checked in this order.
	Gates []Gate `yaml:"gates,omitempty" json:"gates,omitempty"`

	// Jitter limits the random delay before the services write to the registry during the release;
	// 0: the general setting.
	Jitter time.Duration `yaml:"jitter,omitempty" json:"jitter,omitempty"`

	Waits Waits `yaml:"waits,omitempty" json:"waits"`
	Caps  Caps  `yaml:"caps,omitempty" json:"caps"`

	// Notify lists the receivers of the release's events.
	Notify []Notify `yaml:"notify,omitempty" json:"notify,omitempty"`
	// TraceURL is the address of a trace in the team's viewer, with {traceId} in place of its ID. After an abort,
	// the failed requests link to it.
	TraceURL string `yaml:"traceURL,omitempty" json:"traceURL,omitempty"`

	// Stages lists the environments that the release passes through, see [Plan.At].
	Stages []Stage `yaml:"stages,omitempty" json:"stages,omitempty"`
	// Stage is the name of the stage that this plan is for; empty if the plan has no stages.
	Stage string `yaml:"-" json:"stage,omitempty"`

	migratesByDefault bool
	unknownFields     []string
	// These are set only while the plan is parsed.
	givenText string
	edit      func(*Plan)
}

// Ramp is a series of shares.
type Ramp struct {
	// Steps lists the shares in percent. While first drains, they are the falling shares of first.
	// While first ramps, they are its rising shares. While second balances, they are the rising
	// shares of second. The last share of a series is implied: 0, 100 and 50. The default of the ramp is
	// "doubling", up to the cap of the share; an empty list gives the new code all requests at once.
	Steps Percents `yaml:"steps,omitempty" json:"steps,omitempty"`
	// StartRate, if it is above 0, is the number of requests a second that the new code gets first. Its share then
	// grows fourfold after each hold, up to the first of Steps. With "doubling", steps with fewer requests are
	// skipped. It needs a gate with [Health], and applies to the ramp only. The default is 1 together with the
	// default steps.
	StartRate float64 `yaml:"startRate,omitempty" json:"startRate,omitempty"`
	// Hold is the minimum time between a step and the next one.
	// In a file, "auto" means [AutoHold] with a MaxHold of [AutoMaxHold]. That is the default for the steps of the
	// ramp, unless they are manual, or no gate with [Health] watches them.
	Hold time.Duration `yaml:"hold,omitempty" json:"hold,omitempty" input:"auto"`
	// MaxHold, if it is above 0, extends Hold up to this time, until enough requests have shown that
	// the new code is not much worse. It needs a gate with [Health], and applies to the ramp only. It also limits the
	// wait for quiet and untried services at the full load.
	MaxHold time.Duration `yaml:"maxHold,omitempty" json:"maxHold,omitempty"`
	// Manual means that an operator must end each step.
	Manual bool `yaml:"manual,omitempty" json:"manual,omitempty"`

	gaps rampGaps
}

// Verify is the acceptance of the new code while it has all traffic.
type Verify struct {
	// Manual waits for the confirmation of an operator.
	Manual bool `yaml:"manual,omitempty" json:"manual,omitempty"`
	// Hold is the minimum time for which first has all traffic. It may be "auto", like
	// [Ramp.Hold].
	Hold time.Duration `yaml:"hold,omitempty" json:"hold,omitempty" input:"auto"`
	// MaxHold is like [Ramp.MaxHold].
	MaxHold time.Duration `yaml:"maxHold,omitempty" json:"maxHold,omitempty"`
	// FinalHold lengthens the last watch: the time in which both colours serve with the new code before the
	// release ends. It needs a gate with [Health].
	FinalHold time.Duration `yaml:"finalHold,omitempty" json:"finalHold,omitempty"`
	// Witness says whether the second colour gets the old code again if users fare worse for a minute after its
	// deployment; nil: false. The old code and its deployment must be safe with the data of the new code.
	Witness *bool `yaml:"witness,omitempty" json:"witness,omitempty"`
}

// AllowsWitness reports whether Witness is true.
func (v Verify) AllowsWitness() bool { return v.Witness != nil && *v.Witness }

// Waits contains the time limits of a release. Except for Answer, they correspond to the options of package store
// with the same names, such as WithTimeout. Zero means the default of the option.
type Waits struct {
	Timeout       time.Duration `yaml:"timeout,omitempty" json:"timeout,omitempty"`
	ClientTimeout time.Duration `yaml:"clientTimeout,omitempty" json:"clientTimeout,omitempty"`
	Quiet         time.Duration `yaml:"quiet,omitempty" json:"quiet,omitempty"`
	Linger        time.Duration `yaml:"linger,omitempty" json:"linger,omitempty"`
	AbortLimit    time.Duration `yaml:"abortLimit,omitempty" json:"abortLimit,omitempty"`
	// Answer is how long a question of the gate with [Health] waits for an operator. The step then fails, and unaccepted
	// code loses its share. It does not apply to manual steps; 0: no limit.
	Answer time.Duration `yaml:"answer,omitempty" json:"answer,omitempty"`
}

// Caps limits a release.
type Caps struct {
	// Share is the largest share of first, in percent, before verifying; 0: no limit.
	Share Percent `yaml:"share,omitempty" json:"share,omitempty"`
	// Services is the largest number of services in the channel; 0: no limit.
	Services int `yaml:"services,omitempty" json:"services,omitempty"`
	// Windows lists the times at which a step may begin; empty: always. An abort is always
	// possible.
	Windows []condition.Window `yaml:"windows,omitempty" json:"windows,omitempty"`
}
