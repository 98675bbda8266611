package verdict

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// addServicesWithoutRoutes sets [Health.WithoutRoutes]. The operations must be listed already. Unnamed requests alone
// prove nothing, because a server with routes also has them for unknown paths.
func (h *Health) addServicesWithoutRoutes(services []string, reports []sdk.Report) {
	for _, service := range services {
		isUnnamed := func(o Operation) bool { return o.Service == service && o.Name == "" }
		lacksRoutes := func(r sdk.Report) bool {
			if r.Identity.Service != service || r.Identity.Color != h.New {
				return false
			}
			c := fleet.CensusOf(&r)
			return c.LacksRoutes && !c.Intends(census.NoRoutes, "")
		}
		if slices.ContainsFunc(h.Operations, isUnnamed) && slices.ContainsFunc(reports, lacksRoutes) {
			h.WithoutRoutes = append(h.WithoutRoutes, service)
		}
	}
}
