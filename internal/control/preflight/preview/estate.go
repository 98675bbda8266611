package preview

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Estate describes the environment of a release, as far as it is known. If a field is zero, the
// checks that need it are skipped.
type Estate struct {
	// Snapshot has at most one channel. Its field Now is the time at which the release would begin; without it, time
	// windows are not checked.
	preflight.Snapshot

	// Jitter is the maximum random delay before processes write to the registry.
	Jitter time.Duration
	// Traffic is the number of requests per second, by service of the channel. [Look] assumes a rate if it is nil,
	// and for services whose reports have no measurement yet. The rate selects the steps, and no hold depends on it.
	Traffic map[string]float64
	// Deployment is the time of one deployment in the last release; 0: unknown.
	Deployment time.Duration

	assumedServices []string // their Traffic is not measured
}

// Offline returns the estate of a release that would begin at a time, if only its plan is known.
func Offline(now time.Time) Estate { return Estate{Now: now} }

// Channel returns the document of the channel, or nil if it is unknown.
func (e Estate) Channel() *sdk.Channel {
	if len(e.Channels) == 0 {
		return nil
	}
	return e.Channels[0].Channel
}

// hasMigratedGroups reports whether a service of the channel has consumers, and there has been a migration to consumer
// groups for each colour.
func (e Estate) hasMigratedGroups() bool {
	return slices.ContainsFunc(e.Reports, func(r sdk.Report) bool {
		return e.Channel().Has(r.Identity.Service) && r.Identity.Lane == "" && r.Messages.Epoch > 0 && len(r.Messages.Consumers) > 0
	})
}
