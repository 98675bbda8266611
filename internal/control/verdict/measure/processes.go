package measure

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxNamedProcesses keeps room for the figures in the stored reason.
const maxNamedProcesses = 3

var (
	textMoreProcesses = message.Declare("response.more-processes", "%s and %d more")
	textNoProcess     = message.Declare("response.no-process", "none of them reports")
)

// nameProcesses lists the processes of a service on a colour, or all of the colour if that service has none.
func nameProcesses(reports []sdk.Report, service string, color sdk.Color) message.Message {
	namesAll := !runsOn(reports, service, color)
	var names []string
	for i := range reports {
		id := &reports[i].Identity
		isNamed := namesAll || id.Service == service
		if isNamed && id.Color == color {
			names = append(names, fmt.Sprintf("%s %s:%d", id.Service, id.Host, id.PID))
		}
	}
	slices.Sort(names)
	switch {
	case len(names) == 0:
		return textNoProcess.New()
	case len(names) > maxNamedProcesses:
		return textMoreProcesses.New(strings.Join(names[:maxNamedProcesses], ", "), len(names)-maxNamedProcesses)
	}
	return message.Text(strings.Join(names, ", "))
}

func runsOn(reports []sdk.Report, service string, color sdk.Color) bool {
	return slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Service == service && r.Identity.Color == color })
}
