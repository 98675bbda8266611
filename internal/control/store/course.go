package store

import (
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Course is the direction of a release, and the code on which its steps must not depend.
type Course struct {
	// Back means that the release returns to the old code. This ends an emergency stop: the runner
	// gives the colour a share only after it has the old code.
	Back bool
	// RestoresOldCode means that the second colour gets the old code, in a rollback or as a witness.
	RestoresOldCode bool
	// IgnoresMissing means that no wait is blocked by a process that has stopped reporting. It first gets its
	// time to reconnect after an outage, and in the abort of a colour whose code the other one does not have.
	IgnoresMissing bool
	// DefersMissing means that such a process does not delay a share for the old code. Later steps wait for it.
	DefersMissing bool
	// MayCross is set while traffic moves to protect users. Wrong versions and the faults of the colour that loses
	// traffic then delay no share. It selects the services that may be down on the colour that gains traffic: their
	// calls use the other colour, unless the channel forbids that.
	MayCross func(service string) bool
	// Trial is [sdk.Release.Trial].
	Trial sdk.Color
	// Ramps selects the entries of [sdk.Channel.WorkRamp]; nil: none.
	Ramps func(kind, service, name string) bool
	// TestsLoad means that the shares test whether the stable colour can carry all work. The queues that Ramps selects
	// then follow the share. All other consumers, workers and jobs leave the other colour while its share is 0.
	TestsLoad bool
	// IsUnchanged selects the services that belong to their teams, and may have any version; nil: none.
	IsUnchanged func(service string) bool
	// Changes selects the services whose code or configuration the release changes; nil: unknown.
	Changes func(service string) bool
	// IsUrgent means that the release deploys a service that is down, or only returns services to their previous versions.
	IsUrgent bool
	// MayHaveNewCode reports whether a process may run code that the release has deployed; nil: unknown.
	MayHaveNewCode func(sdk.Identity) bool
	// Offered lists what a replaced release has added. The new code may still need it.
	Offered []difference.Difference
	// OptionalReferences lists the references that the new code may have without a provider.
	OptionalReferences []string
	// IsWaived selects the entries of [sdk.Channel.Waived]. It must not be nil.
	IsWaived func(service string, color sdk.Color) bool
}

// rampsIn returns the function that selects the entries of [sdk.Channel.WorkRamp] in a document; nil: none.
//
// A load test divides only queues: at stage full, the ramp of a job or a worker takes no work from a colour. With equal
// shares it divides nothing, so that a load test that is taken back restores the state from before the release.
func rampsIn(c *Course, ch *sdk.Channel) func(kind, service, name string) bool {
	switch {
	case !c.TestsLoad || c.Ramps == nil:
		return c.Ramps
	case ch.Share.Blue == ch.Share.Green:
		return nil
	}
	return func(kind, service, name string) bool {
		return kind == sdk.KindMQ && !inventory.IsWorker(name) && c.Ramps(kind, service, name)
	}
}

// withCourse returns a copy of the document with the course. Without a course, it returns ch.
func (s *settings) withCourse(ch *sdk.Channel) *sdk.Channel {
	if s.Course == nil {
		return ch
	}
	ch = ch.Clone()
	ch.Release.Trial = s.Course.Trial
	if ch.Release.Back = s.Course.Back; s.Course.Back {
		ch.Zero = nil
	}
	setWaived(ch, s.Course.IsWaived)
	allowAnyVersion(ch, s.IsUnchanged)
	return ch
}

// IsUnchanged reports whether a service belongs to its team. See [Course.IsUnchanged].
func (s *settings) IsUnchanged(service string) bool {
	if s.Course == nil || s.Course.IsUnchanged == nil {
		return false
	}
	return s.Course.IsUnchanged(service)
}

// allowAnyVersion makes a document accept all versions of the selected services.
func allowAnyVersion(ch *sdk.Channel, isSelected func(service string) bool) {
	if ch.Versions == nil {
		return
	}
	for _, color := range sdk.Colors {
		for service := range ch.Versions.Of(color) {
			if isSelected(service) {
				ch.Versions.Of(color)[service] = ""
			}
		}
	}
}

// Differences returns how a colour differs from the other one, and from the code of a replaced release.
func (s *settings) Differences(c *difference.Comparison, color sdk.Color) []difference.Difference {
	if s.Course == nil || s.Course.Back {
		return c.List(color)
	}
	return append(c.List(color), c.Dropped(color, s.Course.Offered)...)
}

// setWaived replaces [sdk.Channel.Waived] in place. isWaived may read the previous value.
func setWaived(ch *sdk.Channel, isWaived func(service string, color sdk.Color) bool) {
	var waived sdk.PerColor[[]string]
	for _, color := range sdk.Colors {
		for _, service := range ch.Services {
			if isWaived(service, color) {
				waived = waived.With(color, append(waived.Of(color), service))
			}
		}
	}
	if ch.Waived = nil; len(waived.Blue)+len(waived.Green) > 0 {
		ch.Waived = &waived
	}
}

// protectsUsers reports whether the operations move traffic away from harm. See [Course.MayCross].
func (s *settings) protectsUsers() bool { return s.Course != nil && s.Course.MayCross != nil }
