package main

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

func (a *app) releasesCommand() *cobra.Command {
	return &cobra.Command{
		Use: "releases CHANNEL", Short: "List the last 50 releases of a channel", Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				all, err := run.NewRunner(s).Releases(cmd.Context(), args[0])
				if err == nil && len(all) == 0 {
					_, err = s.Document(cmd.Context(), args[0])
				}
				if err != nil {
					return err
				}
				return a.showReleases(args[0], all)
			})
		},
	}
}

func (a *app) showReleases(channel string, all []run.Summary) error {
	switch {
	case a.machine():
		return a.value(append([]run.Summary{}, all...))
	case len(all) == 0:
		a.printf("%s has had no release with a plan\n", channel)
		return nil
	}
	rows := [][]string{{"RELEASE", "RESULT", "BEGAN", "TOOK", "BY", "WHY"}}
	for _, s := range all {
		duration := "-"
		if !s.Ended.IsZero() {
			duration = s.Ended.Sub(s.Began).Round(time.Second).String()
		}
		rows = append(rows, []string{s.Release, s.Result, stamp(s.Began), duration, dash(view.OneLine(s.By)), view.OneLine(s.Why)})
	}
	table(a.streams.Out, rows)
	return nil
}

func (a *app) reportCommand() *cobra.Command {
	return &cobra.Command{
		Use: "report CHANNEL [RELEASE]", Short: "Write the report of a release as Markdown, or with -o json",
		Long: `Report writes what a release has done: the versions before and after, what the new code has
changed, who did what and why, the verdicts, overrides and certificates, where the time went,
and the plan. Without a name it takes the last release; "bluegreen releases" lists the others.
URLs in the plan lose everything but their host, because they may contain secrets.`,
		Args: oneOr("CHANNEL", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				rec, err := run.NewRunner(s).Find(cmd.Context(), args[0], append(args, "")[1])
				if err != nil {
					return err
				}
				report := view.NewReport(rec)
				if a.machine() {
					return a.value(report)
				}
				a.printf("%s", report.Markdown())
				return nil
			})
		},
	}
}
