package run

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Facts is what the runner has observed during a release.
type Facts struct {
	// Before and After have the version of each service in the old and in the new code. A version is
	// "" if the processes report none, or several. A service that the code does not have is missing.
	Before map[string]string `yaml:"before,omitempty" json:"before,omitempty"`
	After  map[string]string `yaml:"after,omitempty" json:"after,omitempty"`
	// Down has the services that were down when the release or its rollback began, with their last
	// known versions. An [OutageReporter] adds later outages. No step waits for their old code.
	Down map[string]string `yaml:"down,omitempty" json:"down,omitempty"`
	// External lists the services without the SDK. They are not down when their guard stops reporting.
	External []string `yaml:"external,flow,omitempty" json:"external,omitempty"`
	// SkipsRamp means that the new code gets all traffic at once, because the old code serves nothing.
	SkipsRamp bool `yaml:"skipsRamp,omitempty" json:"skipsRamp,omitempty"`
	// Differences lists the first 100 differences of the new code.
	Differences []store.Difference `yaml:"differences,omitempty" json:"differences,omitempty"`
	// DeadLetters counts the messages that have failed for the last time during the release.
	DeadLetters []DeadLetters `yaml:"deadLetters,omitempty" json:"deadLetters,omitempty"`
	// Config lists the configuration documents of the release.
	Config []ConfigChange `yaml:"config,omitempty" json:"config,omitempty"`
	// Warning is the result of [Runner.OlderPlanWarning] when the release began.
	Warning string `yaml:"warning,omitempty" json:"warning,omitempty"`
	// Drains lists the last 20 certificates.
	Drains []Drain `yaml:"drains,omitempty" json:"drains,omitempty"`
}

// Limits of [Facts].
const (
	maxDifferences    = 100
	maxDrainSummaries = 20
)

// Drain is the summary of a [store.Certificate].
type Drain struct {
	Color     sdk.Color `yaml:"color" json:"color"`
	At        time.Time `yaml:"at" json:"at"`
	By        string    `yaml:"by" json:"by"`
	Revision  int64     `yaml:"revision" json:"revision"`
	IsDrained bool      `yaml:"drained" json:"drained"`     // false: a wait was forced, or the certificate was revoked
	Processes int       `yaml:"processes" json:"processes"` // that have reported, callers included
	Dead      int       `yaml:"dead,omitempty" json:"dead,omitempty"`
}

// recordVersionsAndDrains adds to the record what the present state has shown, before the record takes the
// input that ends it. A failure does not stop the release.
func (r *Runner) recordVersionsAndDrains(ctx context.Context, rec *Record, in Input) {
	step := rec.Step()
	isStep := rec.State.Status == Running
	hasDrained := in == Done && (rec.State.Status == Aborting || isStep && (step.Kind == plan.Close || step.Kind == plan.Withdraw))
	hasOpened := isStep && step.Kind == plan.Open && step.Phase == plan.Ramping
	if !hasDrained && !hasOpened {
		return
	}
	st, err := r.fencedStore(rec).Status(ctx, rec.Channel)
	if err != nil {
		r.log.Warn("release: failed to record the versions and drain certificates of this step", "channel", rec.Channel, "step", step.String(), "error", err)
		return
	}
	rec.recordExternalServices(st)
	f := &rec.Facts
	if f.Before == nil && !rec.hasPassedVerification() {
		f.Before = rec.serviceVersions(st, rec.First().Other())
		for service, version := range f.Down {
			f.Before[service] = cmp.Or(f.Before[service], version)
		}
	}
	if rec.State.Status == Aborting {
		rec.recordUntouchedColor(st)
	}
	if hasOpened {
		f.SkipsRamp = r.isRampUseless(ctx, rec, st)
		f.After, f.Differences = rec.serviceVersions(st, rec.First()), st.Differences[:min(len(st.Differences), maxDifferences)]
		return
	}
	for _, c := range st.Certificates {
		f.Drains = append(slices.Clip(f.Drains), Drain{c.Color, c.At, c.By, c.Revision, c.Drained, len(c.Roster), len(c.Dead)})
	}
	f.Drains = f.Drains[max(0, len(f.Drains)-maxDrainSummaries):]
}

// serviceVersions returns the versions of the services that are not down on a colour, see [Facts].
func (r *Record) serviceVersions(st *store.Status, color sdk.Color) map[string]string {
	versions := map[string]string{}
	for service, state := range r.serviceStates(st, color, nil) {
		if state.Presence != fleet.Down {
			versions[service] = state.Version
		}
	}
	return versions
}
