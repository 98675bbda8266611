package store

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// refuseUncoloured returns an error if an instance of the channel has no colour, or emits a warning
// if [WithNeutral] allows it. Such an instance serves the requests that find no other instance, and
// cannot be drained. Processes with the SDK report that they have no colour. Callers report
// instances without the SDK.
func (r *operation) refuseUncoloured() error {
	var who []Hold
	r.withRoster(func(ro *roster) {
		present, _ := ro.Present()
		for _, m := range present {
			if id := m.Report.Identity; id.Color == sdk.Neutral && id.Lane == "" && r.doc.Has(id.Service) {
				who = append(who, holdOf(id, Uncoloured, ""))
			}
		}
		who = append(who, uncolouredInstances(present, r.doc.Channel)...)
	})
	if len(who) == 0 {
		return nil
	}
	text := "processes without a colour cannot be drained: " + summarizeHolds(sortHolds(who))
	if !r.cfg.allowNeutral {
		return refuse(Order, r.doc.Channel, "%s", text)
	}
	r.emit(Warned{r.doc.Name, text})
	return nil
}

// uncolouredInstances returns the instances of the channel without a colour that callers report,
// each one once.
func uncolouredInstances(present []*fleet.Member, ch *sdk.Channel) []Hold {
	by := map[sdk.Sighting]string{}
	for _, m := range present {
		for _, x := range m.Report.Uncoloured {
			if id := m.Report.Identity; ch.Has(x.Service) && by[x] == "" {
				by[x] = fmt.Sprintf("%s:%d", id.Service, id.PID)
			}
		}
	}
	var who []Hold
	for x, seer := range by {
		who = append(who, Hold{Kind: Uncoloured, Service: x.Service, Detail: "at " + x.Address + ", seen by " + seer})
	}
	return who
}

// refuseSharedInterfaces returns an error if one interface is provided by a service of this channel
// and a service of another active channel. Calls of that interface would not stay on a colour of
// either channel. With force, it emits a warning instead.
func (r *operation) refuseSharedInterfaces(ctx context.Context) error {
	ix, err := r.Index(ctx)
	if err != nil {
		return err
	}
	found := map[string]bool{}
	r.withRoster(func(ro *roster) {
		present, _ := ro.Present()
		for _, m := range present {
			for _, group := range m.Report.Shared {
				if other := foreignOwner(ix, r.doc.Channel, strings.Split(group, ",")); other != "" {
					found[fmt.Sprintf("%s (channel %s; seen by %s:%d)", strings.ReplaceAll(group, ",", " and "), other, m.Report.Identity.Service, m.Report.Identity.PID)] = true
				}
			}
		}
	})
	if len(found) == 0 {
		return nil
	}
	text := "services of two active channels would stand behind one interface: " + strings.Join(slices.Sorted(maps.Keys(found)), "; ")
	if !r.cfg.force {
		return refuse(S3, r.doc.Channel, "%s", text)
	}
	r.emit(Warned{r.doc.Name, text})
	return nil
}

// foreignOwner returns the name of another channel that has claimed one of the services. It returns
// "" if none of the services belongs to ch.
func foreignOwner(ix *sdk.Index, ch *sdk.Channel, services []string) (other string) {
	mine := false
	for _, s := range services {
		if ch.Has(s) {
			mine = true
		} else if owner := ix.Owners[s]; owner != "" && owner != ch.Name {
			other = owner
		}
	}
	if !mine {
		return ""
	}
	return other
}
