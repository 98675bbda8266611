package observe

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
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
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "releases CHANNEL", Short: "List the last 50 releases of a channel",
		Example: "bluegreen releases checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				all, err := release.NewRunner(s).Releases(cmd.Context(), args[0])
				if err == nil && len(all) == 0 {
					_, err = s.Document(cmd.Context(), args[0])
				}
				if err != nil {
					return err
				}
				return printReleases(g.Out, args[0], all)
			})
		},
	}, session.ReadOnlyFlags)
}

func printReleases(out *printer.Printer, channel string, all []record.Summary) error {
	switch {
	case out.IsStructured():
		return out.Encode(append([]record.Summary{}, all...))
	case len(all) == 0:
		out.Printf("channel %s has had no release with a plan\n", channel)
		return nil
	}
	rows := [][]string{{"RELEASE", "RESULT", "BEGAN", "TOOK", "BY", "WHY"}}
	for _, s := range all {
		duration := "-"
		if !s.Ended.IsZero() {
			duration = s.Ended.Sub(s.Began).Round(time.Second).String()
		}
		rows = append(rows, []string{s.Release, status.ResultText(s), message.Stamp(s.Began), duration, printer.DashIfEmpty(status.OneLine(s.By)), status.OneLine(s.Why.String())})
	}
	printer.WriteTable(out.Stdout, rows)
	return nil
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
