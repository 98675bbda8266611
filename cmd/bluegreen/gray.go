package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/attributes"
	"github.com/bluegreen-go/bluegreen/internal/input/ids"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/condition"
)

func (a *app) grayCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "gray", Short: "Route requests to a colour by their attributes", Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		&cobra.Command{
			Use: "get CHANNEL", Short: "Print the gray rules of a channel", Args: args("CHANNEL"),
			RunE: func(cmd *cobra.Command, args []string) error {
				return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
					g, err := s.Gray(cmd.Context(), args[0])
					if err != nil {
						return err
					}
					if a.machine() {
						return a.value(g)
					}
					text, err := sdk.Render(g)
					a.printf("%s", text)
					return err
				})
			},
		},
		a.waits.add(&cobra.Command{
			Use: "set CHANNEL FILE", Short: "Replace the gray rules of a channel",
			Long: `Set replaces the gray rules of a channel by those of a file and waits until all processes
have converged. A running release continues. An invalid file changes nothing; the error
names line and field. Rules that can never match, because an earlier rule takes all their
requests or because they have expired, are errors, too.`,
			Args: args("CHANNEL", "FILE"),
			RunE: func(cmd *cobra.Command, args []string) error {
				text, err := a.readText(args[1])
				if err != nil {
					return err
				}
				g, err := store.ParseGray(text)
				if err != nil {
					return usageError{fmt.Errorf("%s: %w", args[1], err)}
				}
				return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.SetGray(cmd.Context(), args[0], g) })
			},
		}))
	return cmd
}

const listPutHelp = `Put replaces a list of ids and prints the first ones. The file has one id a line, or
several with commas, or is a table: CSV, an Excel workbook (xlsx), or the output of psql or
mysql. If it is not clear which column has the ids, the error lists the candidates for
--column. Warnings name skipped rows and ids that do not look like the others; --dry-run
shows them and publishes nothing. A # at the beginning of a line or after a space begins a
comment. Ids with a # and those that a spreadsheet has rounded are refused. All processes
read the new list by themselves.`

func (a *app) listCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "Manage the lists of ids that gray rules use", Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	header, expires, selection, allowEmpty := condition.Header{}, "", ids.Selection{}, false
	put := &cobra.Command{
		Use: "put LIST FILE", Short: "Publish a list of ids",
		Long: listPutHelp,
		Args: args("LIST", "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if header.Owner == "" {
				return usagef("list put: --owner is missing: name the person or team responsible for the list")
			}
			if expires != "" {
				t, err := value.Time(expires)
				if err != nil {
					return usagef("--expires %w", err)
				}
				header.Expires = t
			}
			read, err := a.readIDs(args[1], selection)
			if err != nil {
				return err
			}
			header.Name = args[0]
			l, err := condition.NewList(header, read.Text())
			if err != nil {
				return usageError{fmt.Errorf("%s: %w", args[1], err)}
			}
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				if l.IDs == 0 && !allowEmpty {
					if now, err := s.List(cmd.Context(), args[0]); err == nil && now.IDs > 0 {
						return usagef("%s has no ids, and list %s has %d: --allow-empty replaces them by none", args[1], args[0], now.IDs)
					}
				}
				return a.showList(s.PutList(cmd.Context(), l))
			})
		},
	}
	put.Flags().StringVar(&header.Owner, "owner", "", "person or team responsible for the list")
	put.Flags().StringVar(&expires, "expires", "", "expiry: 2026-12-24, or a time as in RFC 3339; empty: never")
	selectionFlags(put.Flags(), &selection)
	put.Flags().BoolVar(&allowEmpty, "allow-empty", false, "allow an empty file to replace a list that has ids")
	cmd.AddCommand(put, a.listGetCommand())
	return cmd
}

func (a *app) listGetCommand() *cobra.Command {
	var has string
	get := &cobra.Command{
		Use: "get LIST", Short: "Show a list, or check if it contains an id", Args: args("LIST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				l, err := s.List(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				if has != "" {
					a.printf("%t\n", l.Has(has))
					return nil
				}
				return a.showList(l.Header, nil)
			})
		},
	}
	get.Flags().StringVar(&has, "has", "", "check if the list contains this id")
	return get
}

func (a *app) showList(h condition.Header, err error) error {
	if err != nil {
		return err
	}
	if a.machine() {
		return a.value(h)
	}
	until := "for good"
	if !h.Expires.IsZero() {
		until = "until " + h.Expires.Format(time.RFC3339)
	}
	a.printf("list %s, revision %d: %d ids, %s, %s\n", h.Name, h.Revision, h.IDs, dash(h.Owner), until)
	return nil
}

func (a *app) zeroCommand() *cobra.Command {
	return a.waits.add(&cobra.Command{
		Use: "zero CHANNEL COLOUR", Short: "Shift all traffic away from a colour at once, and keep it away",
		Long: `Zero takes the traffic share, consumer groups and jobs from a colour with one publish and
does not wait for processes. The colour gets nothing until an operator calls lift; other
commands and running releases cannot change that. Alerts use this command; it is safe to
repeat. --note gives the reason.`,
		Args: args("CHANNEL", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := parseColor(args[1])
			if err != nil {
				return err
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Zero(cmd.Context(), args[0], color, a.note) })
		},
	})
}

func (a *app) liftCommand() *cobra.Command {
	return a.waits.add(&cobra.Command{
		Use: "lift CHANNEL", Short: "Allow traffic on a colour again after zero",
		Long: `Lift ends the effect of zero. The colour still has no share; the command share or the
running release sets one. --by names the person who decides it, --note the reason.`,
		Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if a.note == "" {
				return usagef("lift: --note is missing: why may %s go on?", args[0])
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Lift(cmd.Context(), args[0]) })
		},
	})
}

// parseAttributes parses items such as name=value.
func parseAttributes(items []string) (sdk.Attributes, error) {
	values := map[string]string{}
	for _, item := range items {
		name, value, ok := strings.Cut(item, "=")
		if !ok || name == "" {
			return nil, usagef("--attribute %q: want name=value", item)
		}
		values[name] = value
	}
	return func(name string) (string, bool) { return attributes.Get(values, name) }, nil
}

// entryText prints the rules of a channel, with the values of the request that they check.
func entryText(b *strings.Builder, channel string, views []sdk.EntryView) {
	for _, v := range views {
		ruleText(b, v.Rule, channel, v.Color.String(), v.Answer, v.Skipped, v.Lines)
	}
}

// ruleText prints a rule, its result, and the value that each condition checks.
func ruleText(b *strings.Builder, rule, of, to, answer, skipped string, conditions []condition.Line) {
	if skipped != "" {
		answer += ", not asked: " + skipped
	}
	fmt.Fprintf(b, "  rule %s of %s → %s: %s\n", rule, of, to, answer)
	rows := make([][]string, 0, len(conditions))
	for _, l := range conditions {
		seen := ""
		switch {
		case l.Found:
			seen = fmt.Sprintf("%s is %q", l.Attribute, l.Value)
		case l.Attribute != "":
			seen = l.Attribute + " is missing"
		}
		rows = append(rows, []string{"    " + l.Answer, strings.Repeat("  ", l.Depth) + l.Text, seen})
	}
	table(b, rows)
}
