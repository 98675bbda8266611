package store

import (
	"context"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// claimServices makes the channel the owner of all its services (rule S3). It claims none if another
// channel owns one of them.
func (s *Store) claimServices(ctx context.Context, ch *sdk.Channel) error {
	claimed := false
	_, err := s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		claimed = false
		for _, svc := range ch.Services {
			if owner := ix.Owners[svc]; owner != "" && owner != ch.Name {
				return false, transition.NewRuleError(transition.RuleS3, ch, textServiceClaimed.NewError(svc, owner))
			}
			claimed = claimed || ix.Owners[svc] == ""
			ix.Owners[svc] = ch.Name
		}
		return claimed, nil
	})
	if err == nil && claimed {
		s.settings.emit(Claimed{Channel: ch.Name, Services: slices.Clone(ch.Services)})
	}
	return err
}

// OtherOwners returns the channels other than the given one that have claimed one of the services, sorted.
func OtherOwners(ix *sdk.Index, channel string, services []string) (owners []string) {
	for _, service := range services {
		if owner := ix.Owners[service]; owner != "" && owner != channel {
			owners = append(owners, owner)
		}
	}
	slices.Sort(owners)
	return slices.Compact(owners)
}

// ownsServices reports whether the channel owns all its services.
func (s *Store) ownsServices(ctx context.Context, ch *sdk.Channel) (bool, error) {
	ix, err := s.Index(ctx)
	if err != nil {
		return false, err
	}
	for _, svc := range ch.Services {
		if ix.Owners[svc] != ch.Name {
			return false, nil
		}
	}
	return true, nil
}

// releaseClaims gives back the claims of an idle channel, except those on the services in keep. It
// does nothing if the channel has a later revision, because a new release may have begun.
func (s *Store) releaseClaims(ctx context.Context, ch *sdk.Channel, keep ...string) error {
	channel := ch.Name
	var released []string
	_, err := s.Documents().UpdateIndex(ctx, 0, func(ix *sdk.Index) (bool, error) {
		released = nil
		if ix.Channels[channel] > ch.Revision {
			return false, nil
		}
		for _, svc := range slices.Sorted(maps.Keys(ix.Owners)) {
			if ix.Owners[svc] == channel && !slices.Contains(keep, svc) {
				delete(ix.Owners, svc)
				released = append(released, svc)
			}
		}
		return len(released) > 0, nil
	})
	if err == nil && len(released) > 0 {
		s.settings.emit(Released{Channel: channel, Services: released})
	}
	return err
}
