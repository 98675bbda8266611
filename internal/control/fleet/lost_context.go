package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Texts about the result of [LostContexts].
var (
	MsgLostContext = message.Declare("risk.lost-context", "service %s makes calls without the context of a request (%s): each call gets a colour of its own, so one request can use both versions")
	MsgPassContext = message.Declare("remedy.pass-context", "pass the request's context to these calls, or begin background work with Tracer.Start")
)

// maxLostTargets limits the targets that are named for one service.
const maxLostTargets = 16

// LostContexts returns, by service, the sorted targets that it calls without the context of a request.
// It omits those that the service declares. A list that is cut ends with [lostcontext.More].
func LostContexts(reports []sdk.Report) map[string][]string {
	targets := map[string][]string{}
	for i := range reports {
		sections, _ := sdk.ReadSections[[]string](&reports[i], lostcontext.Section) // an unknown form names nothing
		for _, target := range slices.Concat(sections...) {
			if id := reports[i].Identity; id.Lane == "" && !CensusOf(&reports[i]).Intends(census.LostContext, target) {
				targets[id.Service] = append(targets[id.Service], target)
			}
		}
	}
	for service, all := range targets {
		named := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(all))), func(target string) bool { return target == lostcontext.More })
		if len(named) > maxLostTargets || slices.Contains(all, lostcontext.More) {
			named = append(named[:min(len(named), maxLostTargets)], lostcontext.More)
		}
		targets[service] = named
	}
	return targets
}
