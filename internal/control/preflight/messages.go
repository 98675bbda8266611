package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textNotMigrated           = message.Declare("risk.not-migrated", "group %s of %s is not migrated, so the old code may get the messages of the new code")
	remedyMigrate             = message.Declare("remedy.migrate", "set messages: {migrate: true} in the plan")
	textManagedGroupName      = message.Declare("risk.managed-group-name", "the migration needs the group %s, whose name has %d characters; some managed RocketMQ services allow only %d")
	remedyManagedGroupName    = message.Declare("remedy.managed-group-name", "check the limit of your brokers, or shorten the name of the base group")
	textMemberWithoutSDK      = message.Declare("risk.member-without-sdk", "the migrated group %s of %s has members without the SDK (%d), so messages with a colour are handled twice")
	remedyMemberWithoutSDK    = message.Declare("remedy.member-without-sdk", "stop the members that bluegreen mq status %s names, or undo the migration: bluegreen mq retire %s --consumer-group %s")
	textDeadLetterReader      = message.Declare("risk.dead-letter-reader", "group %s reads the dead letters of group %s, but misses those of messages with a colour")
	textDeadLetterReaderLater = message.Declare("risk.dead-letter-reader-later", "group %s reads the dead letters of group %s; after a migration of that group, it misses those of messages with a colour")
	remedyDeadLetterReader    = message.Declare("remedy.dead-letter-reader", "let it also subscribe to these topics, and create them first if they do not exist: %s")
)

const (
	// maxManagedGroupName is the lowest limit of a managed service, that of Alibaba Cloud's RocketMQ 5.
	maxManagedGroupName = 60
	// longestColorSuffix ends the longer name of the two coloured groups.
	longestColorSuffix = "__green"
)

// workOf returns the consumer groups and jobs of a channel.
func workOf(s *Snapshot, c *Channel) []difference.Work {
	members := slices.DeleteFunc(slices.Clone(s.reportsOf(c)), func(r sdk.Report) bool { return !c.Has(r.Identity.Service) })
	return difference.Compare(c.Channel, members, nil).Work()
}

func findUnmigratedGroups(s *Snapshot, c *Channel) (all []Finding) {
	for _, g := range s.pendingGroups(c) {
		if g.Obstacle.IsZero() {
			continue
		}
		all = append(all, Finding{Subject: g.Service, Field: "messages", Text: message.Join(textNotMigrated.New(g.Name, g.Service), g.Obstacle), Remedy: remedyMigrate.New()})
	}
	return all
}

func findManagedGroupNames(s *Snapshot, c *Channel) (all []Finding) {
	for _, g := range s.pendingGroups(c) {
		name := g.Name + longestColorSuffix
		length := len(name) - strings.LastIndex(name, "%") - 1 // without a namespace
		if s.Plan.Messages.Migrate && length > maxManagedGroupName {
			all = append(all, Finding{Subject: g.Service, Field: "messages", Text: textManagedGroupName.New(name, length, maxManagedGroupName), Remedy: remedyManagedGroupName.New()})
		}
	}
	return all
}

// findMembersWithoutSDK only warns if the release changes the consuming service: it may add the SDK to those members.
func findMembersWithoutSDK(s *Snapshot, c *Channel) (all []Finding) {
	for _, g := range fleet.FindMixedGroups(s.Reports) {
		if at := slices.IndexFunc(g.Services, c.Has); at >= 0 {
			all = append(all, Finding{
				Subject: g.Services[at], Field: "messages", IsWaived: s.Changes != nil && slices.ContainsFunc(g.Services, s.Changes),
				Text:   textMemberWithoutSDK.New(g.Group, g.Services[at], g.MembersWithoutSDK),
				Remedy: remedyMemberWithoutSDK.New(c.Name, c.Name, g.Group),
			})
		}
	}
	return all
}

func findDeadLetterReaders(s *Snapshot, c *Channel) (all []Finding) {
	for _, w := range workOf(s, c) {
		if w.Kind != sdk.KindMQ || !w.IsMigrated && !w.NeedsMigration() {
			continue
		}
		for _, reader := range fleet.FindDeadLetterReaders(s.Reports, w.Name) {
			text := textDeadLetterReaderLater.New(reader.Group, w.Name)
			if w.IsMigrated {
				text = textDeadLetterReader.New(reader.Group, w.Name)
			}
			all = append(all, Finding{Subject: w.Service, Field: "messages", Text: text, Remedy: remedyDeadLetterReader.New(strings.Join(reader.MissingTopics, ", "))})
		}
	}
	return all
}

// findMissingTopics finds the subscribed topics that do not exist. The first message may create one.
func findMissingTopics(s *Snapshot) (all []Finding) {
	for _, m := range difference.MissingTopics(s.Reports) {
		if text, remedy := m.Messages(); s.concerns(m.Service) {
			all = append(all, Finding{Subject: m.Service, Field: "messages", Text: text, Remedy: remedy})
		}
	}
	return all
}

func findMissingGroups(s *Snapshot) (all []Finding) {
	for _, m := range fleet.FindMissingGroups(s.Reports) {
		if text, remedy := m.Messages(); s.CoversAllServices || s.concerns(m.Service) && !m.IsInLane {
			all = append(all, Finding{Subject: m.Service, Field: "messages", Text: text, Remedy: remedy})
		}
	}
	return all
}

func findUnattendedGroups(s *Snapshot) (all []Finding) {
	for _, g := range fleet.UnattendedGroups(s.Reports) {
		all = append(all, Finding{
			Subject: g.Service, Remedy: textf("start its consumers; see bluegreen mq status"),
			Text: textf("group %s has no members, and its backlog has grown to %d messages", g.Group, g.Messages),
		})
	}
	return all
}

// findBacklogs finds the reported backlogs that the new colour takes over with its first share.
func findBacklogs(s *Snapshot, c *Channel) []Finding {
	var backlogs []string
	for _, g := range fleet.UnattendedGroups(s.Reports) {
		if c.Has(g.Service) && g.Group != g.BaseGroup && strings.HasSuffix(g.Group, c.NewColor.String()) {
			backlogs = append(backlogs, fmt.Sprintf("%d messages in %s", g.Messages, g.Group))
		}
	}
	if len(backlogs) == 0 {
		return nil
	}
	return []Finding{{Text: textWholeBacklog.New(message.Color(c.NewColor), strings.Join(backlogs, ", "))}}
}
