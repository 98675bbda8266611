package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/lines"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

func (a *app) lineListCommand() *cobra.Command {
	var f lineFlags
	return &cobra.Command{
		Use: "list", Short: "List the lines and the sets that new units use", Args: args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withLines(cmd.Context(), &f, func(l *lines.Lines, _ *store.Store) error {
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
				if a.machine() {
					return a.value(all)
				}
				for _, now := range all {
					a.printf("%s\n", lineText(now))
				}
				return nil
			})
		},
	}
}

// LineStatus is the output of line show in JSON and YAML: a line with its processes.
type LineStatus struct {
	*line.Line

	Processes []lines.Process `json:"processes"`
}

func (a *app) lineShowCommand() *cobra.Command {
	var f lineFlags
	return f.addNotes(&cobra.Command{
		Use: "show LINE", Short: "Show a line: its sets, their percentages, and the processes that use them",
		Long: `Show prints the sets of a line, the percentage of new units for each, and the number of
running units in the latest reports. It also names vanished processes that may have left
units.`,
		Args: args("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withLines(cmd.Context(), &f, func(l *lines.Lines, _ *store.Store) error {
				now, err := l.Line(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				processes, err := l.Processes(cmd.Context(), now)
				if err != nil {
					return err
				}
				if a.machine() {
					return a.value(LineStatus{now, append([]lines.Process{}, processes...)})
				}
				a.printf("%s", lineStatus(now, processes))
				return nil
			})
		},
	})
}

// lineText returns the state of a line of version sets as one line of text.
func lineText(l *line.Line) string {
	text := fmt.Sprintf("%s  revision %d  ", l.Name, l.Revision)
	switch l.Percent {
	case 100:
		text += "all new units take " + l.Current
		if l.Previous != "" {
			text += ", before " + l.Previous
		}
	case 0:
		text += fmt.Sprintf("all new units use %s, none %s", l.Previous, l.Current)
	default:
		text += fmt.Sprintf("%v%% of new units take %s, the others %s", l.Percent, l.Current, l.Previous)
	}
	if l.Zero != nil {
		text += "; " + l.Zero.String()
	}
	return text
}

func lineStatus(l *line.Line, processes []lines.Process) string {
	var b strings.Builder
	b.WriteString(lineText(l) + "\n\n")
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
		rows = append(rows, []string{s.Name, taken, fmt.Sprint(units[s.Name]), stamp(s.At), dash(s.By), pairs(s.Values, "%s=%s")})
	}
	table(&b, rows)
	if len(processes) == 0 {
		return b.String() + "\nno process follows the line\n"
	}
	rows = [][]string{{"\nPROCESS", "FOLLOWS", "UNITS", ""}}
	for _, p := range processes {
		row := []string{fmt.Sprintf("%s %s:%d [%s]", p.Service, p.Host, p.PID, p.Boot), fmt.Sprintf("revision %d", p.Follows), dash(pairs(p.Units, "%s: %d")), p.Problem}
		if !p.Gone.IsZero() {
			row[1], row[2], row[3] = "gone since "+stamp(p.Gone), pairs(p.Units, "%s: %d or more"), "unknown what they do"
		}
		rows = append(rows, row)
	}
	table(&b, rows)
	return b.String()
}

// pairs formats a map in the order of its keys.
func pairs[V any](m map[string]V, format string) string {
	parts := make([]string, 0, len(m))
	for _, name := range slices.Sorted(maps.Keys(m)) {
		parts = append(parts, fmt.Sprintf(format, name, m[name]))
	}
	return strings.Join(parts, " ")
}

// LineChoice is the output of line explain in JSON and YAML.
type LineChoice struct {
	line.Choice

	Rules []line.View `json:"rules"`
}

func (a *app) lineExplainCommand() *cobra.Command {
	var given []string
	var at string
	cmd := &cobra.Command{
		Use: "explain LINE", Short: "Explain which set a new unit uses",
		Long: `Explain prints the set that a new unit with these attributes would use, and checks each rule
with the values that its conditions read. It calls the functions that processes use.`,
		Args: args("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			request, err := requestOf(given, at)
			if err != nil {
				return err
			}
			return a.withLines(cmd.Context(), &lineFlags{}, func(l *lines.Lines, _ *store.Store) error {
				now, err := l.Line(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				chooser, err := l.Chooser(cmd.Context(), now)
				if err != nil {
					return err
				}
				choice := LineChoice{chooser.Choose(request), chooser.Explain(request)}
				if a.machine() {
					return a.value(choice)
				}
				var b strings.Builder
				fmt.Fprintf(&b, "%s=%s at revision %d by %s\n", now.Name, choice.Set, choice.Revision, choice.Reason)
				for _, v := range choice.Rules {
					ruleText(&b, v.Rule, now.Name, string(v.Take), v.Answer, v.Skipped, v.Lines)
				}
				a.printf("%s", b.String())
				return nil
			})
		},
	}
	cmd.Flags().StringArrayVar(&given, "attribute", nil, "attribute of the unit: name=value; repeatable")
	cmd.Flags().StringVar(&at, "at", "", "start time of the unit, as in RFC 3339 (default now)")
	return cmd
}

func (a *app) lineHistoryCommand() *cobra.Command {
	return &cobra.Command{
		Use: "history LINE", Short: "List all changes of a line, with author, time and reason", Args: args("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				all, err := s.History(cmd.Context(), lines.HistoryOf(args[0]))
				if err == nil && len(all) == 0 {
					err = fmt.Errorf("line %s: %w", args[0], line.ErrNoLine)
				}
				if err != nil {
					return err
				}
				if a.machine() {
					return a.value(all)
				}
				rows := [][]string{{"REVISION", "AT", "BY", "NOTE", "NEW UNITS"}}
				for _, e := range all {
					now, parseErr := line.Parse(e.Document)
					err = errors.Join(err, parseErr)
					if parseErr == nil {
						_, text, _ := strings.Cut(lineText(now), fmt.Sprintf("revision %d  ", e.Revision))
						rows = append(rows, []string{fmt.Sprint(e.Revision), stamp(e.At), e.By, e.Note, text})
					}
				}
				table(a.streams.Out, rows)
				return err
			})
		},
	}
}
