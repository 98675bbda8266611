package store

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// findReleasedMixed returns the services that run in several environments, and did so already in the last completed
// release or when the present one began. It reads nothing if no service of the channel is mixed.
//
// The evidence is a certificate that lists the groups. Certificates of earlier versions have only hosts, so a known host
// or a process from that time in each environment counts too.
func findReleasedMixed(ctx context.Context, s *Store, ch *sdk.Channel, reports []sdk.Report) (services []string) {
	mixed := fleet.FindMixedServices(reports)
	if maps.DeleteFunc(mixed, func(service string, _ fleet.MixedService) bool { return !ch.Has(service) }); len(mixed) == 0 {
		return nil
	}
	entries, _ := s.History(ctx, ch.Name) // without evidence, the finding stays a refusal
	at := acceptanceTime(entries, ch.IsActive())
	if at.IsZero() {
		return nil
	}
	at = at.Add(time.Second) // the history has whole seconds
	var certificates []*Certificate
	for _, color := range sdk.Colors {
		if c, _ := lastCertificate(ctx, s, ch.Name, color); c != nil {
			certificates = append(certificates, c)
		}
	}
	for service, m := range mixed {
		wasThere := func(id sdk.Identity) bool {
			isOnKnownHost := slices.ContainsFunc(certificates, func(c *Certificate) bool { return c.At.Before(at) && hasHost(c, id) })
			return !id.Start.IsZero() && id.Start.Before(at) || isOnKnownHost && !m.SharesHost(id)
		}
		listsGroups := func(c *Certificate) bool {
			return (ch.IsActive() || c.At.Before(at)) && slices.Equal(c.MixedGroups[service], m.Groups())
		}
		if slices.ContainsFunc(certificates, listsGroups) || m.HasInEachEnvironment(wasThere) {
			services = append(services, service)
		}
	}
	return services
}

// hasHost reports whether a certificate has a process of the service on the same host.
func hasHost(c *Certificate, id sdk.Identity) bool {
	return slices.ContainsFunc(c.Roster, func(e Evidence) bool { return e.Service == id.Service && e.Host == id.Host })
}

// acceptanceTime returns when the present release of an active channel began, or when the last release of an idle one
// was completed. It returns the zero time if the history has no such entry.
func acceptanceTime(entries []documents.Entry, isActive bool) (at time.Time) {
	var previous *sdk.Channel
	for _, e := range entries {
		ch, err := e.Channel()
		if err != nil {
			continue // a document of a newer version
		}
		wasActive := previous != nil && previous.IsActive()
		begins := ch.IsActive() && !wasActive
		completes := !ch.IsActive() && wasActive && !previous.Release.Back && noteFinish.Is(e.CodedStep())
		if isActive && begins || !isActive && completes {
			at = e.At
		}
		previous = ch
	}
	return at
}
