package preflight

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textMigrationOff     = message.Declare("migration.off", "the plan has migrate: false")
	textReadsDeadLetters = message.Declare("migration.dead-letter-reader", "group %s reads its dead letters")
	textNoSettings       = message.Declare("migration.no-settings", "its members cannot copy its settings, because they use a proxy or an SDK up to 0.9.0")
)

// PendingGroup is a base consumer group that matters to a release, and that is not migrated or follows another channel.
type PendingGroup struct {
	difference.Work

	// Channel is the other channel; "": the group is not migrated.
	Channel string
	// Obstacle says why the release does not try to migrate the group. It is zero if the first step tries.
	Obstacle message.Message
}

// PendingGroups returns the groups of changed services that are not migrated. If the plan has migrate: true, it returns
// those of all services of the channel. reports may include other channels, which may read dead letters.
func PendingGroups(p *plan.Plan, ch *sdk.Channel, reports []sdk.Report, isChanged func(service string) bool) (all []PendingGroup) {
	migratesAll := p.Messages.Migrate && !p.MigratesByDefault()
	members := slices.DeleteFunc(slices.Clone(reports), func(r sdk.Report) bool { return !ch.Has(r.Identity.Service) })
	for _, w := range difference.Compare(ch, members, nil).Work() {
		if w.NeedsMigration() && (migratesAll || isChanged(w.Service)) {
			all = append(all, PendingGroup{Work: w, Obstacle: findObstacle(p, w, reports)})
		}
	}
	return all
}

func findObstacle(p *plan.Plan, w difference.Work, reports []sdk.Report) message.Message {
	switch {
	case !p.Messages.Migrate:
		return textMigrationOff.New()
	case !p.MigratesByDefault():
		return message.Message{}
	case !w.CopiesSettings:
		return textNoSettings.New()
	}
	if readers := fleet.FindDeadLetterReaders(reports, w.Name); len(readers) > 0 {
		return textReadsDeadLetters.New(readers[0].Group)
	}
	return message.Message{}
}

// pendingGroups returns [PendingGroups] for the plan of the snapshot.
func (s *Snapshot) pendingGroups(c *Channel) []PendingGroup {
	return PendingGroups(s.Plan, c.Channel, s.Reports, s.isChanged)
}

// isChanged reports whether the release of the snapshot's plan changes a service.
func (s *Snapshot) isChanged(service string) bool {
	if s.Changes == nil {
		return s.Plan.Deploys(service)
	}
	return s.Changes(service)
}
