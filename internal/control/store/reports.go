package store

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// readScope reads the reports of a scope. Other readers of the backend may share the read.
func (s *Store) readScope(ctx context.Context, scope reporting.Scope) ([]sdk.Report, error) {
	return scope.Select(s.Agents(reportread.WithSelection(ctx, scope.Includes)))
}

// ChannelReports returns the reports of a channel's services and their callers. Between releases the callers
// are unknown, so it returns all reports. Unreadable services of other channels cause no error, unless they are
// known callers. In a large fleet, readers share the result for up to 2 s.
func (s *Store) ChannelReports(ctx context.Context, ch *sdk.Channel) ([]sdk.Report, error) {
	reports, err := s.readScope(ctx, reporting.ScopeOf(ch))
	return s.excludeUnreadable(ctx, ch, reporting.Scope{}, err).Select(reports, err)
}

// NeighborReports returns the readable reports of the neighbours that [Store.ChannelReports] leaves out. A release does
// not depend on them, so a missing one is no error.
func (s *Store) NeighborReports(ctx context.Context, ch *sdk.Channel) []sdk.Report {
	scope := reporting.ScopeOf(ch)
	if !slices.ContainsFunc(slices.Collect(maps.Keys(scope.Neighbors)), scope.IsOnlyNeighbor) {
		return nil
	}
	reports, _ := s.Agents(reportread.WithSelection(ctx, scope.IsOnlyNeighbor))
	return slices.DeleteFunc(slices.Clone(reports), func(r sdk.Report) bool { return !scope.IsOnlyNeighbor(r.Identity.Service) })
}

// excludeUnreadable returns a scope without the unreadable services of other channels, if the channel is idle. An
// active channel knows its callers, and needs their reports.
func (s *Store) excludeUnreadable(ctx context.Context, ch *sdk.Channel, scope reporting.Scope, unreadable error) reporting.Scope {
	if services := reportread.Services(unreadable); len(services) > 0 && !ch.IsActive() {
		isListed := s.listedServices(ctx)
		scope.Unrelated = slices.Concat(scope.Unrelated, slices.DeleteFunc(services, func(name string) bool { return !isListed[name] || ch.Has(name) }))
	}
	return scope
}

// ReadReports is like [Store.readScope], and records an outage if the backend returns no reports.
func (s *Store) ReadReports(ctx context.Context, scope reporting.Scope) ([]sdk.Report, error) {
	reports, err := s.readScope(ctx, scope)
	if err != nil && len(reports) == 0 && ctx.Err() == nil && !errors.Is(err, sdk.ErrPermanent) {
		s.state.documents.RecordOutage()
	}
	return reports, err
}

// RegisteredInstances returns the enabled instances of the services in the registry, by service. Without
// [WithRegistry] it returns none.
func (s *Store) RegisteredInstances(ctx context.Context, services []string) (all map[string][]Instance, err error) {
	if s.settings.ListInstances == nil {
		return nil, nil
	}
	err = s.Documents().Retry(ctx, textTheRegistry.New(), func() (err error) {
		all, err = s.settings.ListInstances(ctx, services)
		return err
	})
	return all, err
}

// loadRoster returns all pages of the stored roster, or nil if there is none.
func (s *Store) loadRoster(ctx context.Context, ch *sdk.Channel) (*roster.Document, error) {
	first, err := s.state.rosterPages.Load(ctx, s.Documents(), ch)
	if err != nil {
		return nil, err
	}
	return s.state.rosterPages.Complete(ctx, s.Documents(), first)
}
