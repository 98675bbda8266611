package lint

import (
	"context"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// lintMessages checks the history of consumer group migrations.
func lintMessages(ctx context.Context, s *store.Store) ([]store.Finding, error) {
	doc, err := s.Load(ctx, catalog.Migrations)
	if err != nil {
		return nil, err
	}
	history, err := mq.ParseHistory(doc)
	if err != nil {
		return []store.Finding{{
			Code: "invalid-document", Severity: store.SeverityProblem, Where: catalog.Migrations, Text: err.Error() + ": processes keep the last valid document",
			Mend: "restore the last valid version of the document from the Nacos configuration history",
		}}, nil
	}
	rules, err := s.Rules(ctx)
	if err != nil {
		return nil, err
	}
	agents, err := s.Agents(ctx)
	if err != nil {
		return nil, nil //nolint:nilerr // the check unreadable-reports has the error
	}
	return slices.Concat(lintMessageChannels(history, rules, agents), lintLaneSubscriptions(history, rules, agents), lintInconsistentSubscriptions(rules, agents), lintGroupNames(history, agents)), nil
}

// lintGroupNames returns a finding for each consumer group in use whose name is too long for a retry
// topic.
func lintGroupNames(h *mq.History, agents []sdk.Report) (found []store.Finding) {
	seen := map[string]bool{}
	check := func(service, group, fix string) {
		if err := remoting.CheckGroupName(group); err != nil && !seen[group] {
			seen[group] = true
			found = append(found, store.Finding{Code: "long-group-name", Severity: store.SeverityProblem, Where: service, Text: "RocketMQ cannot retry the failed messages of this service: " + err.Error(), Mend: fix})
		}
	}
	for _, r := range agents {
		for _, c := range r.Messages.Consumers {
			check(r.Identity.Service, c.Group, "")
			for _, topic := range c.Topics {
				if handover.StateOf(h, mq.Subscription{Group: c.Group, Topic: topic}) != handover.Single {
					check(r.Identity.Service, mq.GroupOf(c.Group, sdk.Green), "bluegreen mq retire CHANNEL --service "+r.Identity.Service) // the longer suffix
				}
			}
		}
	}
	for _, e := range h.Entries {
		if e.Lane != "" && !e.Retired {
			check(e.Service, mq.GroupOfLane(e.Group, e.By[0]), "bluegreen lane end "+e.By[0])
		}
	}
	return found
}

// lintInconsistentSubscriptions returns a finding for each topic that only some members of a group subscribe to. Messages
// of such a topic wait.
func lintInconsistentSubscriptions(rules *sdk.Rules, agents []sdk.Report) (found []store.Finding) {
	index := fleet.IndexReports(agents, 0)
	for _, ch := range rules.Channels() {
		for _, u := range handover.FindUneven(index.OfServices(ch.Services), ch.Services) {
			found = append(found, store.Finding{
				Code: "uneven-topic", Severity: store.SeverityNotice, Where: u.Service, Text: u.String(), Mend: "stop the processes with the old code, or use a separate consumer group for the topic",
			})
		}
	}
	return found
}

// lintLaneSubscriptions returns a finding for each subscription that does not deliver the messages of a lane to
// the lane.
func lintLaneSubscriptions(h *mq.History, rules *sdk.Rules, agents []sdk.Report) (found []store.Finding) {
	all, err := handover.Unserved(rules, agents, h)
	if err != nil {
		return []store.Finding{{Code: "lane-messages", Severity: store.SeverityProblem, Where: "lanes", Text: err.Error()}}
	}
	for _, e := range all {
		found = append(found, store.Finding{
			Code: "lane-messages", Severity: store.SeverityProblem, Where: e.Service, Text: fmt.Sprintf("messages of subscription %s in lane %s are not delivered to the lane", e.Subscription, e.Lane), Mend: "bluegreen mq lanes",
		})
	}
	return found
}

// lintMessageChannels returns a finding if the messages of a service follow the colours of a channel that does
// not contain the service.
func lintMessageChannels(h *mq.History, rules *sdk.Rules, agents []sdk.Report) (found []store.Finding) {
	for _, m := range handover.FindMisplaced(rules, agents, h) {
		if slices.ContainsFunc(rules.Problems(), func(p sdk.Problem) bool { return p.Channel == m.Channel }) {
			continue // the services of the channel are unknown, and another finding says why
		}
		f := store.Finding{
			Code: "misplaced-messages", Severity: store.SeverityProblem, Where: m.Service,
			Text: fmt.Sprintf("the service's messages are routed by the colours of channel %s, but the service is not in that channel", m.Channel),
			Mend: "bluegreen mq retire " + m.Channel + " --consumer-group " + m.Group,
		}
		switch {
		case m.NewChannel != "":
			f.Mend = "bluegreen mq rekey " + m.NewChannel + " --service " + m.Service
		case !m.HasProcesses:
			f.Code, f.Severity, f.Text = "abandoned-group", store.SeverityNotice, fmt.Sprintf("subscription %s is still migrated, but no process consumes it", m.Subscription)
			f.Mend = "if no consumer will return, run: " + f.Mend + " --discard-backlog"
		}
		if !slices.Contains(found, f) {
			found = append(found, f)
		}
	}
	return found
}
