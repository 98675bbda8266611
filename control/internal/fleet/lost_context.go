package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Texts about the result of [LostContexts].
var (
	MsgLostContext = message.Declare("risk.lost-context", "service %s makes calls without the context of a request (%s): each call gets a colour of its own, so one request can use both versions")
	MsgPassContext = message.Declare("remedy.pass-context", "pass the request's context to these calls, or begin background work with Tracer.Start")
)

// maxLostTargets limits the targets that are named for one service.
const maxLostTargets = 8

// LostContexts returns, by service, the sorted targets that it calls without the context of a request.
func LostContexts(reports []sdk.Report) map[string][]string {
	targets := map[string][]string{}
	for i := range reports {
		sections, _ := sdk.ReadSections[[]string](&reports[i], lostcontext.Section) // an unknown form names nothing
		if id := reports[i].Identity; len(sections) > 0 && id.Lane == "" {
			all := slices.Concat(append(sections, targets[id.Service])...)
			slices.Sort(all)
			all = slices.Compact(all)
			targets[id.Service] = all[:min(len(all), maxLostTargets)]
		}
	}
	return targets
}
