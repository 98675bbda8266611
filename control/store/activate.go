package store

import (
	"cmp"
	"context"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Reserve claims the services of an idle channel for a release that begins now. It returns the
// errors for which [Store.Activate] would refuse, and does not wait for processes. The claims end
// with [Store.Finish].
func (s *Store) Reserve(ctx context.Context, channel string) error {
	r, err := s.loadOperation(ctx, channel)
	if err != nil {
		return err
	}
	r.observe(ctx, nil)
	next := r.doc.Clone()
	next.Services = s.withChangingServices(next.Services)
	return r.reserve(ctx, next)
}

// reserve checks that the release of the next document may begin, and claims its services.
func (r *operation) reserve(ctx context.Context, next *sdk.Channel) error {
	if err := r.refuseUncoloured(); err != nil {
		return err
	}
	if err := r.refuseSharedInterfaces(ctx); err != nil {
		return err
	}
	return r.claim(ctx, next)
}

// Reactivate lets another release continue in an active channel, with the present shares and
// stages. It waits until all processes have converged. For an idle channel, it is [Store.Activate].
func (s *Store) Reactivate(ctx context.Context, channel string, release sdk.Release) (Doc, error) {
	r, err := s.beginOperation(ctx, channel)
	if err != nil {
		return Doc{}, err
	}
	if !r.doc.IsActive() {
		return s.Activate(ctx, channel, release)
	}
	r.observe(ctx, nil)
	next := nextRevision(r.doc.Channel)
	next.Release.ID, next.Release.Stable, next.Release.Jitter = release.ID, release.Stable, cmp.Or(release.Jitter, next.Release.Jitter)
	next.Services = s.withChangingServices(next.Services)
	if err := s.claim(ctx, next); err != nil {
		return r.doc, err
	}
	if err := r.publish(ctx, next, nil, "continue as "+release.ID); err != nil {
		return r.doc, err
	}
	r.warnOfOutdatedJavaRules()
	return r.doc, r.awaitConverged(ctx)
}
