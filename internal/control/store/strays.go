package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// straySearchTimeout limits the search in all other namespaces together.
const straySearchTimeout = 5 * time.Second

// findStrays searches the namespaces that the reports name for further processes of their services. It asks only the
// servers of the backend: an address in a report must not receive the login of an operator. It leaves out what it
// cannot read, because the login may have no right there.
func (s *Store) findStrays(ctx context.Context, reports []sdk.Report) (strays []fleet.StrayProcess) {
	backend, ok := s.originalBackend().(interface {
		AgentsIn(ctx context.Context, namespace string) ([]sdk.Report, error)
	})
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, straySearchTimeout)
	defer cancel()
	ctx = reportread.WithSelection(ctx, func(service string) bool {
		return slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Service == service })
	})
	isKnown := map[string]bool{}
	for i := range reports {
		isKnown[reports[i].Identity.Boot] = true
	}
	for _, namespace := range fleet.KnownNamespaces(reports) {
		others, _ := backend.AgentsIn(ctx, namespace)
		others = slices.DeleteFunc(others, func(r sdk.Report) bool { return isKnown[r.Identity.Boot] }) // one namespace may have two names
		strays = append(strays, fleet.FindStrays(reports, namespace, others)...)
	}
	return strays
}
