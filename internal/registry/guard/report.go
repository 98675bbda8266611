package guard

import (
	"reflect"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// addReportPages adds the list of the instances to the reports of the client.
func (g *Guard) addReportPages() {
	pages, _ := instancelist.Paginate(instancelist.Page{}) // an empty list always fits
	g.pages.Store(&pages)
	for n := range instancelist.MaxPages {
		g.client.AddPart(instancelist.Section, sdk.SectionFunc(func() any {
			if page := g.pages.Load()[n]; page != nil {
				return page
			}
			return nil // a nil *Page would be a section
		}))
	}
}

// reportProcesses causes a report if the processes of the colour have changed.
func (g *Guard) reportProcesses() {
	list := g.processes.registered()
	pages, fits := instancelist.Paginate(instancelist.Page{
		Instances: list, IsVacant: g.processes.isVacant(time.Now()), ForeignRules: g.callRules.foreign, OldDubbo: g.callRules.oldDubbo,
	})
	if before := g.pages.Swap(&pages); reflect.DeepEqual(*before, pages) {
		return
	}
	if !fits {
		g.log.Warn("bluegreen: too many external instances for a report; releases cannot check their versions and restarts",
			"service", g.id.Service, "color", g.id.Color, "instances", len(list))
	}
	g.client.Recheck()
}
