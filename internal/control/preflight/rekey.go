package preflight

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textOtherChannel = message.Declare("risk.other-channel", "group %s of %s follows channel %s, so the old code may get the messages of the new code")
	remedyRekey      = message.Declare("remedy.rekey", "remove migrate: false from the plan, or run: bluegreen mq rekey %s --service %s")
)

// GroupChannels has, for each migrated base group, the channel whose colours select its coloured groups.
type GroupChannels map[string]string

// ParseGroupChannels reads the migration history. The engine does not link package mq, so it knows only these fields.
func ParseGroupChannels(history string) (GroupChannels, error) {
	var h struct {
		Entries []struct {
			Group, Channel string
			To             int64
		}
	}
	if err := yaml.Unmarshal([]byte(history), &h); err != nil {
		return nil, err
	}
	channels := GroupChannels{}
	for _, e := range h.Entries {
		if e.To == 0 && e.Channel != "" {
			channels[e.Group] = e.Channel
		}
	}
	return channels, nil
}

// ForeignGroups returns the migrated groups that follow another channel than ch, although the release changes their
// service and one of its senders. All groups of a service follow one channel, so one such sender selects them all.
func ForeignGroups(p *plan.Plan, ch *sdk.Channel, reports []sdk.Report, channels GroupChannels, isChanged func(service string) bool) (all []PendingGroup) {
	members := slices.DeleteFunc(slices.Clone(reports), func(r sdk.Report) bool { return !ch.Has(r.Identity.Service) })
	work := difference.Compare(ch, members, nil).Work()
	for _, w := range work {
		other := channels[w.Name]
		if w.Kind != sdk.KindMQ || other == "" || other == ch.Name || !isChanged(w.Service) {
			continue
		}
		getsNewMessages := slices.ContainsFunc(work, func(o difference.Work) bool {
			return o.Service == w.Service && o.CanHaveColors() && len(ChangedSenders(ch, reports, o.Name, isChanged)) > 0
		})
		if getsNewMessages {
			g := PendingGroup{Work: w, Channel: other}
			if !p.Messages.Migrate {
				g.Obstacle = textMigrationOff.New()
			}
			all = append(all, g)
		}
	}
	return all
}

// ChangedSenders returns the changed services of a channel that have sent to a topic of a group, sorted.
func ChangedSenders(ch *sdk.Channel, reports []sdk.Report, group string, isChanged func(service string) bool) []string {
	return slices.DeleteFunc(reporting.SendersTo(reports, group), func(service string) bool { return !ch.Has(service) || !isChanged(service) })
}

// findForeignGroups finds the groups that need a rekey, and that the release leaves as they are.
func findForeignGroups(s *Snapshot, c *Channel) (all []Finding) {
	for _, g := range ForeignGroups(s.Plan, c.Channel, s.Reports, s.GroupChannels, s.isChanged) {
		if !g.Obstacle.IsZero() {
			all = append(all, Finding{
				Subject: g.Service, Field: "messages",
				Text: message.Join(textOtherChannel.New(g.Name, g.Service, g.Channel), g.Obstacle), Remedy: remedyRekey.New(c.Name, g.Service),
			})
		}
	}
	return all
}
