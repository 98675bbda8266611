package versionsets

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

func newListCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	return client.Bind(&cobra.Command{
		Use: "list", Short: "List all series of version sets, with the sets that new units of work use",
		Example: "bluegreen line list",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withVersionSets(cmd.Context(), client, &f, func(l *versionset.Lines) error {
				names, err := l.Names(cmd.Context())
				if err != nil {
					return err
				}
				all := []*line.Line{}
				for _, name := range names {
					now, err := l.Line(cmd.Context(), name)
					if err != nil {
						return err
					}
					all = append(all, now)
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(all)
				}
				for _, now := range all {
					g.Out.Printf("%s\n", summarizeVersionSets(now))
				}
				return nil
			})
		},
	}, session.ReadOnlyFlags)
}

// showResult is the output of line show in JSON and YAML: a line with its processes.
type showResult struct {
	*line.Line

	Processes []versionset.Process `json:"processes"`
}

func newShowCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	return client.Bind(f.addNotesGroupFlag(&cobra.Command{
		Use: "show LINE", Short: "Show the version sets of LINE, their percentages, and the processes that use them",
		Long: `This command prints the sets of LINE, the percentage of new units of work for each, and the number of
running units in the latest reports. It also names vanished processes that may have left units.`,
		Example: "bluegreen line show spark",
		Args:    usage.ExactArgs("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withVersionSets(cmd.Context(), client, &f, func(l *versionset.Lines) error {
				now, err := l.Line(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				processes, err := l.Processes(cmd.Context(), now)
				if err != nil {
					return err
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(showResult{now, append([]versionset.Process{}, processes...)})
				}
				g.Out.Printf("%s", formatDetails(now, processes))
				return nil
			})
		},
	}), session.ReadOnlyFlags)
}

// summarizeVersionSets returns the state of a line of version sets as one line of text.
func summarizeVersionSets(l *line.Line) string {
	text := fmt.Sprintf("%s  revision %d  ", l.Name, l.Revision)
	switch l.Percent {
	case 100:
		text += "all new units of work use " + l.Current
		if l.Previous != "" {
			text += ", previously " + l.Previous
		}
	case 0:
		text += fmt.Sprintf("all new units of work use %s; no unit uses %s yet", l.Previous, l.Current)
	default:
		text += fmt.Sprintf("%v%% of new units of work use %s, the rest use %s", l.Percent, l.Current, l.Previous)
	}
	if l.Zero != nil {
		text += "; " + l.Zero.String()
	}
	return text
}

func formatDetails(l *line.Line, processes []versionset.Process) string {
	var b strings.Builder
	b.WriteString(summarizeVersionSets(l) + "\n\n")
	units := map[string]int64{}
	for _, p := range processes {
		for set, n := range p.Units {
			units[set] += n
		}
	}
	rows := [][]string{{"SET", "TAKEN BY", "UNITS", "ADDED", "BY", "VALUES"}}
	for _, s := range l.Sets {
		taken := fmt.Sprintf("%v%%", l.PercentOf(s.Name))
		if s.Closed > 0 {
			taken = fmt.Sprintf("none since revision %d", s.Closed)
		}
		rows = append(rows, []string{s.Name, taken, fmt.Sprint(units[s.Name]), message.Stamp(s.At), printer.DashIfEmpty(s.By), formatMap(s.Values, "%s=%s")})
	}
	printer.WriteTable(&b, rows)
	if len(processes) == 0 {
		return b.String() + "\nno process follows these version sets\n"
	}
	rows = [][]string{{"\nPROCESS", "FOLLOWS", "UNITS", ""}}
	for _, p := range processes {
		row := []string{fmt.Sprintf("%s %s:%d [%s]", p.Service, p.Host, p.PID, p.Boot), fmt.Sprintf("revision %d", p.Follows), printer.DashIfEmpty(formatMap(p.Units, "%s: %d")), p.Problem}
		if !p.Gone.IsZero() {
			row[1], row[2], row[3] = "gone since "+message.Stamp(p.Gone), formatMap(p.Units, "%s: %d or more"), "the state of these units of work is unknown"
		}
		rows = append(rows, row)
	}
	printer.WriteTable(&b, rows)
	return b.String()
}

// formatMap formats a map in the order of its keys.
func formatMap[V any](m map[string]V, format string) string {
	parts := make([]string, 0, len(m))
	for _, name := range slices.Sorted(maps.Keys(m)) {
		parts = append(parts, fmt.Sprintf(format, name, m[name]))
	}
	return strings.Join(parts, " ")
}

// explainResult is the output of line explain in JSON and YAML.
type explainResult struct {
	line.Choice

	Rules []line.View `json:"rules"`
}

func newExplainCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var given []string
	var at string
	cmd := &cobra.Command{
		Use: "explain LINE", Short: "Explain which version set a new unit of work uses",
		Long: `This command prints the set that a new unit of work with these attributes would use, and checks each
rule with the values that its conditions read. It calls the functions that processes use.`,
		Example: "bluegreen line explain spark --attribute tenant=acme",
		Args:    usage.ExactArgs("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			request, err := input.ParseRequest(given, at)
			if err != nil {
				return err
			}
			return withVersionSets(cmd.Context(), client, &commonFlags{}, func(l *versionset.Lines) error {
				now, err := l.Line(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				chooser, err := l.Chooser(cmd.Context(), now)
				if err != nil {
					return err
				}
				choice := explainResult{chooser.Choose(request), chooser.Explain(request)}
				if g.Out.IsStructured() {
					return g.Out.Encode(choice)
				}
				var b strings.Builder
				fmt.Fprintf(&b, "%s=%s at revision %d by %s\n", now.Name, choice.Set, choice.Revision, choice.Reason)
				for _, v := range choice.Rules {
					printer.WriteRule(&b, v.Rule, now.Name, string(v.Take), v.Answer, v.Skipped, v.Lines)
				}
				g.Out.Printf("%s", b.String())
				return nil
			})
		},
	}
	cmd.Flags().StringArrayVar(&given, "attribute", nil, "attribute of the unit of work: name=value; repeatable")
	cmd.Flags().StringVar(&at, "at", "", "start time of the unit of work, as in RFC 3339 (default now)")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

func newHistoryCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "history LINE", Short: "List all changes to the version sets of LINE, with author, time and reason",
		Example: "bluegreen line history spark",
		Args:    usage.ExactArgs("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				all, err := s.History(cmd.Context(), versionset.HistoryOf(args[0]))
				if err == nil && len(all) == 0 {
					err = fmt.Errorf("version sets of %s: %w", args[0], line.ErrNoLine)
				}
				if err != nil {
					return err
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(all)
				}
				rows := [][]string{{"REVISION", "AT", "BY", "NOTE", "NEW UNITS"}}
				for _, e := range all {
					now, parseErr := line.Parse(e.Document)
					err = errors.Join(err, parseErr)
					if parseErr == nil {
						_, text, _ := strings.Cut(summarizeVersionSets(now), fmt.Sprintf("revision %d  ", e.Revision))
						rows = append(rows, []string{fmt.Sprint(e.Revision), message.Stamp(e.At), e.By, e.Note, text})
					}
				}
				printer.WriteTable(g.Out.Stdout, rows)
				return err
			})
		},
	}, session.ReadOnlyFlags)
}
