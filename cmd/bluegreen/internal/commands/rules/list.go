package rules

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/internal/input/ids"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
)

func newListCommand(g *session.Globals) *cobra.Command {
	return usage.NewParentCommand("list", "Manage the lists of ids that gray rules use", newListPutCommand(g), newListGetCommand(g), newListDeleteCommand(g))
}

const listPutHelp = `This command replaces a list of ids and prints the first few ids. The file has one id per line,
or several separated by commas, or is a table: CSV, an Excel workbook (xlsx), or the output of
psql or mysql. If it is not clear which column has the ids, the error lists the candidates for
--column. Warnings name skipped rows and ids that do not look like the others; --dry-run shows
them and publishes nothing. A # at the beginning of a line or after a space begins a comment.
Ids with a # and those that a spreadsheet has rounded are refused. All processes load the new
list automatically.`

func newListPutCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	header, expires, selection, allowEmpty := condition.Header{}, "", ids.Selection{}, false
	cmd := &cobra.Command{
		Use: "put LIST FILE", Short: "Publish a list of ids",
		Long:    listPutHelp,
		Example: "bluegreen list put staff staff.txt --owner ann\nbluegreen list put vip customers.xlsx --column user_id --owner sales --expires 2026-12-24",
		Args:    usage.ExactArgs("LIST", "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if header.Owner == "" {
				return exit.Usagef("list put: --owner is missing: name the person or team responsible for the list")
			}
			if expires != "" {
				t, err := value.Time(expires)
				if err != nil {
					return exit.Usagef("--expires %w", err)
				}
				header.Expires = t
			}
			read, err := input.ReadIDs(g.Out, args[1], selection)
			if err != nil {
				return err
			}
			header.Name = args[0]
			l, err := condition.NewList(header, read.Text())
			if err != nil {
				return exit.Usagef("%s: %w", args[1], err)
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				if l.IDs == 0 && !allowEmpty {
					if now, err := s.List(cmd.Context(), args[0]); err == nil && now.IDs > 0 {
						return exit.Usagef("file %s has no ids, but list %s has %d; add --allow-empty to empty the list", args[1], args[0], now.IDs)
					}
				}
				stored, err := s.PutList(cmd.Context(), l)
				if err != nil {
					return err
				}
				return printList(g.Out, stored)
			})
		},
	}
	cmd.Flags().StringVar(&header.Owner, "owner", "", "person or team responsible for the list")
	cmd.Flags().StringVar(&expires, "expires", "", "expiry: 2026-12-24, or a time as in RFC 3339; empty: never")
	input.AddSheetAndColumnFlags(cmd.Flags(), &selection)
	cmd.Flags().BoolVar(&allowEmpty, "allow-empty", false, "allow an empty file to replace a list that has ids")
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}

func newListGetCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var has string
	cmd := &cobra.Command{
		Use: "get LIST", Short: "Show a list, or check if it contains an id",
		Example: "bluegreen list get staff --has ann",
		Args:    usage.ExactArgs("LIST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				l, err := s.List(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				if has != "" {
					g.Out.Printf("%t\n", l.Has(has))
					return nil
				}
				return printList(g.Out, l.Header)
			})
		},
	}
	cmd.Flags().StringVar(&has, "has", "", "check if the list contains this id")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

func newListDeleteCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "delete LIST", Short: "Delete a list that no rule or lane uses",
		Example: "bluegreen list delete staff",
		Args:    usage.ExactArgs("LIST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				if err := checkNoVersionSetsUse(cmd.Context(), versionset.New(s), args[0]); err != nil {
					return err
				}
				if err := s.DeleteList(cmd.Context(), args[0]); err != nil {
					return err
				}
				if !g.Out.IsStructured() {
					g.Out.Printf("list %s is deleted\n", args[0])
				}
				return g.Out.EncodeIfStructured(map[string]string{"deleted": args[0]}, nil)
			})
		},
	}, session.WriteFlags)
}

func checkNoVersionSetsUse(ctx context.Context, all *versionset.Lines, list string) error {
	names, err := all.Names(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		l, err := all.Line(ctx, name)
		if err != nil {
			return err
		}
		if slices.Contains(l.Gray.Channel().Lists(), list) {
			return fmt.Errorf("list %s: %w: remove it from the version sets of %s first", list, store.ErrListInUse, name)
		}
	}
	return nil
}

func printList(out *printer.Printer, h condition.Header) error {
	if out.IsStructured() {
		return out.Encode(h)
	}
	until := "never expires"
	if !h.Expires.IsZero() {
		until = "until " + message.Stamp(h.Expires)
	}
	out.Printf("list %s, revision %d: %d ids, %s, %s\n", h.Name, h.Revision, h.IDs, printer.DashIfEmpty(h.Owner), until)
	return nil
}
