package release

import (
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// UnconnectedServices returns the services of a channel that have no chain of calls or messages to or from a service.
// It omits each service whose reports cannot rule such a chain out.
func UnconnectedServices(ch *sdk.Channel, service string, reports []sdk.Report) []string {
	if !ch.Has(service) {
		return nil
	}
	return reporting.Relations{}.Update(ch, record.Without(ch.Services, []string{service}), reports).Bystanders
}
