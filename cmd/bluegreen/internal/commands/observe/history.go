package observe

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func newHistoryCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var revision int64
	var compare bool
	cmd := &cobra.Command{
		Use: "history CHANNEL", Short: "List all changes of a channel, with author, time and reason",
		Long: `This command lists the latest documents of a channel with their authors, times and reasons, and
the commands that its last release received. --diff compares each document with the previous
one; --revision selects one document.`,
		Example: "bluegreen history checkout\nbluegreen history checkout --revision 17 --diff",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				all, err := status.History(cmd.Context(), s, args[0])
				if err == nil && len(all) == 0 { // a deleted channel still has a history
					_, err = s.Document(cmd.Context(), args[0])
				}
				if err != nil {
					return err
				}
				if revision > 0 {
					if all, err = selectRevision(args[0], all, revision); err != nil {
						return err
					}
				}
				return printHistory(cmd.Context(), g.Out, s, args[0], all, revision > 0, compare)
			})
		},
	}
	cmd.Flags().Int64Var(&revision, "revision", 0, "print the document of this revision")
	cmd.Flags().BoolVar(&compare, "diff", false, "show the changes in each revision")
	return client.Bind(cmd, session.ReadOnlyFlags)
}

// selectRevision returns the history entry of a revision.
func selectRevision(channel string, all []status.Audited, revision int64) ([]status.Audited, error) {
	for _, e := range all {
		if e.Revision == revision {
			return []status.Audited{e}, nil
		}
	}
	return nil, fmt.Errorf("channel %s: revision %d is not in the history, which keeps the last %d revisions", channel, revision, documents.MaxHistoryEntries)
}

func printHistory(ctx context.Context, out *printer.Printer, s *store.Store, channel string, all []status.Audited, one, compare bool) error {
	switch {
	case out.IsStructured():
		for i := range all {
			all[i].Step = message.Coded{} // output for programs has no codes
			if !compare {
				all[i].Before = ""
			}
		}
		return out.Encode(append([]status.Audited{}, all...))
	case compare:
		for _, e := range all {
			out.Printf("revision %d  %s  %s  %s\n%s\n", e.Revision, message.Stamp(e.At), e.By, e.Note, e.Changes())
		}
		return nil
	case one:
		out.PrintDocument(all[0].Document)
		return nil
	}
	rows := [][]string{{"REVISION", "AT", "BY", "STATE", "BLUE", "GREEN", "NOTE"}}
	for _, e := range all {
		row := []string{fmt.Sprint(e.Revision), message.Stamp(e.At), e.By, "?", "?", "?", e.Note}
		if ch, err := e.Channel(); err == nil {
			copy(row[3:6], printer.ChannelRow(ch)[2:5])
		}
		rows = append(rows, row)
	}
	printer.WriteTable(out.Stdout, rows)
	rec, err := release.NewRunner(s).Get(ctx, channel)
	if errors.Is(err, record.ErrNoRelease) {
		return nil
	}
	if err != nil {
		return err
	}
	out.Printf("\nrelease %s\n", rec.Release())
	rows = [][]string{{"AT", "BY", "COMMAND", "AT STEP", "NEW STATUS", "WHY"}}
	for _, c := range rec.Log {
		rows = append(rows, []string{message.Stamp(c.At), c.By, string(c.Input), c.Step, string(c.Status), c.Why.String()})
	}
	printer.WriteTable(out.Stdout, rows)
	return nil
}
