package fleet

import (
	"cmp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	msgMissingGroups = message.Declare("risk.missing-groups", "broker %s lacks consumer groups of %s, so it cannot deliver their messages: %s (%s)")
	msgCreateGroups  = message.Declare("remedy.missing-groups", "create these groups on the broker, in the console or with mqadmin updateSubGroup")
)

// MissingGroups lists the consumer groups of a service that one broker lacks, and that its processes cannot create.
type MissingGroups struct {
	Service, Broker string
	Groups          []string // sorted
	Reason          string
	IsInLane        bool // the processes run in a lane, and so take no part in releases
}

// Messages returns the description and the remedy.
func (m MissingGroups) Messages() (text, remedy message.Message) {
	return msgMissingGroups.New(m.Broker, m.Service, strings.Join(m.Groups, ", "), m.Reason), msgCreateGroups.New()
}

// FindMissingGroups returns the missing groups of all processes, sorted by service and broker.
func FindMissingGroups(reports []sdk.Report) (all []MissingGroups) {
	for i := range reports {
		service, isInLane := reports[i].Identity.Service, reports[i].Identity.Lane != ""
		for _, s := range GroupStates(&reports[i]) {
			for _, m := range s.Missing {
				at := slices.IndexFunc(all, func(o MissingGroups) bool {
					return o.Service == service && o.Broker == m.Broker && o.IsInLane == isInLane
				})
				if at < 0 {
					at, all = len(all), append(all, MissingGroups{Service: service, Broker: m.Broker, Reason: m.Reason, IsInLane: isInLane})
				}
				if place, isListed := slices.BinarySearch(all[at].Groups, m.Group); !isListed {
					all[at].Groups = slices.Insert(all[at].Groups, place, m.Group)
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b MissingGroups) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Broker, b.Broker))
	})
	return all
}
