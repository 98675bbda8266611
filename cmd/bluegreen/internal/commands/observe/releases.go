package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func newReleasesCommand(g *session.Globals) *cobra.Command {
	client, sinceFlag, service := g.NewClient(), "", ""
	cmd := &cobra.Command{
		Use: "releases [CHANNEL]", Short: "List what was released, by whom, and with which result",
		Long: `This command lists the releases of all channels, or of one, newest first. Each channel keeps its
last 50. A row has the result, the author, the failed requests, and the changed services with
their versions. The result names the operator that has stopped or replaced the release, if that
is not its author. For the rollback of a completed release, it always has the operator and the time.
FAILED is an estimate, and counts the requests of users on both colours during the release.
"bluegreen report" has the details of one release.`,
		Example: "bluegreen releases --service order --since 7d\nbluegreen releases checkout --since 2026-11-01 -o json",
		Args:    usage.AtMostArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var since time.Time
			if err := input.ParseTimeFlag("since", sinceFlag, time.Now(), &since); err != nil {
				return err
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				return listReleases(cmd.Context(), g.Out, s, args, service, since)
			})
		},
	}
	cmd.Flags().StringVar(&sinceFlag, "since", "", "leave out the releases that ended earlier: a date, a time, or a duration before now, such as 7d")
	cmd.Flags().StringVar(&service, "service", "", "list only the releases that have changed this service")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// listReleases prints the releases of the named channel, or of all if named is empty. It prints what it has read before
// it returns the error of a channel.
func listReleases(ctx context.Context, out *printer.Printer, s *store.Store, named []string, service string, since time.Time) (err error) {
	channels := named
	if len(named) == 0 {
		if channels, err = s.Channels(ctx); err != nil {
			return err
		}
	}
	all, err := status.ReadReleases(ctx, s, since, channels...)
	if err == nil && len(all) == 0 && len(named) > 0 {
		_, err = s.Document(ctx, named[0])
	}
	all = slices.DeleteFunc(all, func(s record.Summary) bool { return service != "" && !s.Changes(service) })
	switch {
	case err != nil && len(all) == 0:
	case out.IsStructured():
		return errors.Join(err, out.Encode(append([]record.Summary{}, all...)))
	case len(all) == 0:
		out.Printf("%s\n", describeNoRelease(named, service, since))
	default:
		printer.WriteTable(out.Stdout, releaseTable(all, len(named) == 0))
	}
	return err
}

func describeNoRelease(named []string, service string, since time.Time) string {
	text := "no channel has had a release with a plan"
	if len(named) > 0 {
		text = "channel " + named[0] + " has had no release with a plan"
	}
	if service != "" {
		text += " for service " + service
	}
	if !since.IsZero() {
		text += " since " + message.Stamp(since)
	}
	return text
}

func releaseTable(all []record.Summary, showsChannel bool) [][]string {
	rows := [][]string{{"CHANNEL", "RELEASE", "RESULT", "BEGAN", "TOOK", "BY", "FAILED", "SERVICES", "WHY"}}
	for _, s := range all {
		result, duration, failed := status.ResultText(s), "", ""
		isUndone := !s.Completed.IsZero() && !s.Ended.IsZero()
		if s.EndedBy != "" && (s.EndedBy != s.By || isUndone) {
			result += " by " + s.EndedBy
		}
		if isUndone {
			result += " at " + message.Stamp(s.Ended)
		}
		if !s.Ended.IsZero() {
			duration = cmp.Or(s.Completed, s.Ended).Sub(s.Began).Round(time.Second).String()
		}
		if s.Requests > 0 {
			failed = fmt.Sprintf("%d of %d", s.Failed, s.Requests)
		}
		if f := s.Foreign; f.HasEarlier {
			failed += fmt.Sprintf(" (%d by other channels)", f.Failed)
		} else if f.Failed > 0 {
			failed += fmt.Sprintf(" (%d by channel %s)", f.Failed, f.Channel)
		}
		row := []string{s.Channel, s.Release, result, message.Stamp(s.Began), duration, s.By, failed, describeServices(s.Services)}
		for i, cell := range row {
			row[i] = printer.DashIfEmpty(status.OneLine(cell))
		}
		rows = append(rows, append(row, status.OneLine(s.Why.String())))
	}
	for i := 0; i < len(rows) && !showsChannel; i++ {
		rows[i] = rows[i][1:]
	}
	return rows
}

// maxListedServices is the number of services in a row. The report and the JSON have all.
const maxListedServices = 10

func describeServices(services []record.ReleasedService) string {
	var texts []string
	for _, s := range services[:min(len(services), maxListedServices)] {
		texts = append(texts, s.String())
	}
	if more := len(services) - len(texts); more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, ", ")
}

func newReportCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "report CHANNEL [RELEASE]", Short: "Write the report of a release as Markdown, or with -o json",
		Long: `This command writes what a release has done: the versions before and after, what the new code
has changed, who did what and why, the verdicts, overrides and certificates, the duration of
each step, and the plan. It also lists the earlier attempts of the release, and why they ended.
Without a name it takes the last release; "bluegreen releases" lists the others.
URLs in the plan are reduced to their host, because they may contain secrets.`,
		Example: "bluegreen report checkout > report.md\nbluegreen report checkout 2026-11-21-a -o json",
		Args:    usage.RequireFirstArg("CHANNEL", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				rec, err := release.NewRunner(s).Find(cmd.Context(), args[0], append(args, "")[1])
				if err != nil {
					return err
				}
				release.NewRunner(s).ReadDeadLetters(cmd.Context(), rec)
				earlier, err := release.NewRunner(s).EarlierAttempts(cmd.Context(), rec)
				if err != nil {
					return err
				}
				report := status.ReadReport(cmd.Context(), s, rec)
				report.AddAttempts(earlier)
				if g.Out.IsStructured() {
					return g.Out.Encode(report)
				}
				g.Out.PrintDocument(report.MarkdownIn(time.Local))
				return nil
			})
		},
	}, session.ReadOnlyFlags)
}
