package lint

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
)

// growthInterval is the time between the two reads of a backlog.
const growthInterval = 3 * time.Second

// lintOrphanedGroups asks the brokers about the consumer groups that no process has any more. Processes report
// the backlog of all other groups. Without such a group, it does not connect to RocketMQ.
func lintOrphanedGroups(ctx context.Context, s *store.Store, brokers *connect.BrokerFlags) []store.Finding {
	services := findOrphanedGroups(ctx, s)
	if len(services) == 0 {
		return nil
	}
	admin, err := brokers.OpenAdmin()
	var found []store.Finding
	if err == nil {
		defer admin.Close()
		found, err = lintBacklogs(ctx, services, admin.UnattendedBacklog)
	}
	if err != nil && brokers.NameServers != "" {
		return unchecked("backlog of the groups "+strings.Join(slices.Sorted(maps.Keys(services)), ", "), err)
	}
	if err != nil {
		return []store.Finding{{
			Code: "abandoned-group", Severity: store.SeverityNotice, Where: "RocketMQ", Mend: "set --name-server",
			Text: fmt.Sprintf("no process consumes in the groups %s, and their backlog is unknown: %s", strings.Join(slices.Sorted(maps.Keys(services)), ", "), status.Line(err)),
		}}
	}
	return found
}

// findOrphanedGroups returns the service of each base group that no process reports, if the group is migrated or
// the last release of a channel has removed it. Other findings name what it cannot read.
func findOrphanedGroups(ctx context.Context, s *store.Store) map[string]string {
	doc, errDoc := s.Load(ctx, catalog.Migrations)
	history, errHistory := mq.ParseHistory(doc)
	index, errIndex := s.Index(ctx)
	if errors.Join(errDoc, errHistory, errIndex) != nil {
		return nil
	}
	services := map[string]string{}
	for _, e := range history.Entries {
		if history.IsOpen(e.Subscription) {
			services[e.Group] = e.Service
		}
	}
	for channel := range index.Channels {
		if rec, err := release.NewRunner(s).Get(ctx, channel); err == nil {
			for _, d := range rec.Facts.Differences {
				if d.Kind == "group" && d.Change == "removed" {
					services[d.Name.String()] = d.Service
				}
			}
		}
	}
	reports, _ := s.Agents(ctx) // the brokers know the members of an unreadable service
	for i := range reports {
		for _, c := range reports[i].Messages.Consumers {
			delete(services, c.Group)
		}
	}
	return services
}

// lintBacklogs returns a problem for each group whose backlog grows, and a notice for any other backlog.
func lintBacklogs(ctx context.Context, services map[string]string, readBacklog func(context.Context, string) (int64, error)) (found []store.Finding, err error) {
	before := map[string]int64{}
	for group := range services {
		if before[group], err = readBacklog(ctx, group); err != nil {
			return nil, err
		}
	}
	if maps.DeleteFunc(before, func(_ string, n int64) bool { return n == 0 }); len(before) > 0 {
		pause.For(ctx, growthInterval)
	}
	for _, group := range slices.Sorted(maps.Keys(before)) {
		f := store.Finding{Code: "abandoned-group", Severity: store.SeverityNotice, Where: services[group], Mend: "start its consumers, or delete the group: mqadmin deleteSubGroup -c CLUSTER -g " + group}
		switch now, err := readBacklog(ctx, group); {
		case err != nil:
			return nil, err
		case now == 0:
			continue
		case now > before[group]:
			f.Code, f.Severity, f.Text = "unattended-group", store.SeverityProblem, fmt.Sprintf("group %s has no members, and its backlog has grown to %d messages", group, now)
		default:
			f.Text = fmt.Sprintf("group %s has no members, and a backlog of %d messages", group, now)
		}
		found = append(found, f)
	}
	return found, nil
}
