package record

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	obstacleHasController  = message.Declare("earlier.controller", "a controller has run it")
	obstacleHasConfig      = message.Declare("earlier.config", "it has changed configuration")
	obstacleChangesMembers = message.Declare("earlier.members", "it has added or removed a service")
	obstacleHasNoVersions  = message.Declare("earlier.versions", "its versions are unknown")
)

// ObstacleToReopening says why a completed release can be rolled back only while it is the last one; zero if it can later too.
// Only versions show whether a later release has changed the same things.
func (r *Record) ObstacleToReopening() message.Message {
	changed := selectServices(r.KnownServices(), r.DeploysService)
	lacksVersion := func(service string) bool { c := r.ChangeOf(service); return c.From == "" || c.To == "" }
	isDistinct := func(service string) bool { return r.ChangeOf(service).hasDistinctVersions() }
	switch {
	case r.plan.Deploy.Controller != nil:
		return obstacleHasController.New()
	case len(r.Facts.Config.Changed()) > 0:
		return obstacleHasConfig.New()
	case len(Without(r.AddedOrRemovedServices(), r.Facts.Joined)) > 0:
		return obstacleChangesMembers.New()
	case slices.ContainsFunc(changed, lacksVersion), !slices.ContainsFunc(changed, isDistinct):
		return obstacleHasNoVersions.New()
	}
	return message.Message{}
}

// Reopened returns a copy of a completed release that replaces the stored record of the last one. It must take the input
// [Rollback] before it is stored. versions has what other releases have given to the services that this one leaves unchanged.
func (r *Record) Reopened(last *Record, versions map[string]string) *Record {
	reopened := *r
	reopened.isReopened, reopened.Revision, reopened.storedText = true, max(r.Revision, last.Revision), last.storedText
	reopened.Facts.External = last.Facts.External
	// A service without a process must not return to the version that it had during this release.
	reopened.Facts.Patched = map[string]string{}
	maps.Copy(reopened.Facts.Patched, r.Facts.Patched)
	for service, version := range versions {
		if before, isKnown := r.Facts.Before[service]; isKnown && version != before {
			reopened.Facts.Patched[service] = version
		}
	}
	return &reopened
}

// IsReopened reports whether the record is a result of [Record.Reopened], and is not stored yet.
func (r *Record) IsReopened() bool { return r.isReopened && r.State.Status == Completed }

// IsUndone reports whether all processes of the changed services have the versions from before the release.
func (r *Record) IsUndone(st *store.Status) bool {
	changed := selectServices(r.KnownServices(), r.DeploysService)
	return r.ObstacleToReopening().IsZero() && !slices.ContainsFunc(changed, func(service string) bool {
		return !slices.Equal(RunningVersions(st, service, sdk.Colors[:]...), []string{r.ChangeOf(service).From})
	})
}
