package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// OldDubbo is a Java application whose version of Dubbo ignores the routing rule that a release needs.
type OldDubbo struct {
	Application, Version string
	// IsGuarded means that a guard writes the rule. Otherwise the command registry java has written it.
	IsGuarded bool
}

var (
	msgOldDubbo        = message.Declare("external.old-dubbo", "%s runs Dubbo %s, which ignores its routing rule, so its calls reach both colours")
	msgUpgradeOrAssign = message.Declare("external.old-dubbo-guard", "upgrade it to Dubbo 3.2 or later; if it calls no service of the channel, it can do without the rule, as docs/java.md shows")
	msgUpgradeOrOmit   = message.Declare("external.old-dubbo-rule", "upgrade it to Dubbo 3.2 or later; to accept such calls, run bluegreen registry java without this application")
)

// Obstacle says why no release can begin, and how to change that.
func (o OldDubbo) Obstacle() (text, remedy message.Message) {
	text = msgOldDubbo.New(o.Application, o.Version)
	if o.IsGuarded {
		return text, msgUpgradeOrAssign.New()
	}
	return text, msgUpgradeOrOmit.New()
}

// DescribeOldDubbo returns the obstacles with their remedies on one line.
func DescribeOldDubbo(all []OldDubbo) message.Message {
	var parts []message.Message
	for _, o := range all {
		text, remedy := o.Obstacle()
		parts = append(parts, text, remedy)
	}
	return message.Join(parts...)
}

// FindGuardedOldDubbo returns the services of the channel whose guards report an old Dubbo.
func FindGuardedOldDubbo(ch *sdk.Channel, reports []sdk.Report) (found []OldDubbo) {
	if len(ch.Services) < 2 {
		return nil // the service has no other one to call
	}
	for i := range reports {
		r := &reports[i]
		if !ch.Has(r.Identity.Service) || r.Leaving {
			continue
		}
		pages, _ := sdk.ReadSections[instancelist.Page](r, instancelist.Section) // unreadable counts as absent
		for _, p := range pages {
			if o := (OldDubbo{r.Identity.Service, p.OldDubbo, true}); o.Version != "" && !slices.Contains(found, o) {
				found = append(found, o)
			}
		}
	}
	return found
}
