package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Overridden is a gate that an operator has disabled for the present step.
type Overridden struct {
	Gate string    `yaml:"gate" json:"gate"`
	By   string    `yaml:"by" json:"by"`
	Why  string    `yaml:"why" json:"why"`
	At   time.Time `yaml:"at" json:"at"`
}

// String returns the override as one line of text.
func (o Overridden) String() string {
	return fmt.Sprintf("gate %s is overridden by %s: %s", o.Gate, o.By, o.Why)
}

// ErrNoReason is wrapped by the error for an override without a reason.
var ErrNoReason = errors.New("an override needs a reason")

// isOverridden reports whether an operator has disabled the gate for the present step.
func (r *Record) isOverridden(gate string) bool {
	return slices.ContainsFunc(r.Overrides, func(o Overridden) bool { return o.Gate == gate })
}

// Gates returns the names of the gates of the present step: those before it, those of its hold time
// and those that are checked all the time.
func (r *Record) Gates() (names []string) {
	step := r.Step()
	for _, i := range slices.Concat(step.Before, step.Gates, step.During) {
		if name := r.plan.Gates[i].Name; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if phase := r.watchPhase(); phase.CanStop() && len(step.During) == 0 && r.watch.Traffic > 0 {
		names = append(names, r.healthGate().Name)
	}
	return names
}

// Gate returns the plan's gate with the name; nil if there is none.
func (r *Record) Gate(name string) *plan.Gate {
	for i := range r.plan.Gates {
		if r.plan.Gates[i].Name == name {
			return &r.plan.Gates[i]
		}
	}
	return nil
}

// Override disables a gate for the present step only. If the gate has already stopped the step, the
// step needs a [Retry] as well. The error wraps [ErrNoReason] if why is empty and [ErrIllegal] if
// the step has no such gate.
func (r *Runner) Override(ctx context.Context, channel, gate, why string) (*Record, error) {
	if strings.TrimSpace(why) == "" {
		return nil, fmt.Errorf("gate %s: %w", gate, ErrNoReason)
	}
	for {
		rec, err := loadRecord(ctx, r.store, channel, nil)
		if err != nil {
			return nil, err
		}
		if err := rec.checkExpectedRevision(r.expectedRevision, Override); err != nil {
			return rec, err
		}
		if names := rec.Gates(); !slices.Contains(names, gate) {
			return nil, fmt.Errorf("%s: %w: the step (%s) has no gate %q (want one of %q)", Override, ErrIllegal, rec.Step(), gate, names)
		}
		if rec.isOverridden(gate) {
			return rec, nil
		}
		rec.Overrides = append(rec.Overrides, Overridden{gate, r.author, truncateReason(why), time.Now().UTC().Truncate(time.Millisecond)})
		if err = rec.applyChange(ctx, r.store, Change{Input: Override, By: r.author, Why: "gate " + gate + ": " + why}); !errors.Is(err, sdk.ErrConflict) {
			return rec, err
		}
	}
}

// truncateReason shortens a reason to maxReasonSize bytes, so that the record can store it.
func truncateReason(why string) string {
	if len(why) <= maxReasonSize {
		return why
	}
	return strings.ToValidUTF8(why[:maxReasonSize], "") + " …"
}
