package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
)

func (a *app) historyCommand() *cobra.Command {
	var revision int64
	var compare bool
	cmd := &cobra.Command{
		Use: "history CHANNEL", Short: "List all changes of a channel, with author, time and reason",
		Long: `History lists the latest documents of a channel with their authors, times and reasons, and
the commands to its last release. --diff compares each document with the previous one;
--revision prints one document, or compares it.`,
		Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				all, err := view.History(cmd.Context(), s, args[0])
				if err == nil && len(all) == 0 { // a deleted channel still has a history
					_, err = s.Document(cmd.Context(), args[0])
				}
				if err != nil {
					return err
				}
				if revision > 0 {
					if all, err = entryOf(args[0], all, revision); err != nil {
						return err
					}
				}
				return a.history(cmd.Context(), s, args[0], all, revision > 0, compare)
			})
		},
	}
	cmd.Flags().Int64Var(&revision, "revision", 0, "print the document of this revision")
	cmd.Flags().BoolVar(&compare, "diff", false, "show what each document has changed")
	return cmd
}

// entryOf returns the history entry of a revision.
func entryOf(channel string, all []view.Audited, revision int64) ([]view.Audited, error) {
	for _, e := range all {
		if e.Revision == revision {
			return []view.Audited{e}, nil
		}
	}
	return nil, fmt.Errorf("channel %s: revision %d is not in the history, which has the last %d", channel, revision, store.MaxHistory)
}

func (a *app) history(ctx context.Context, s *store.Store, channel string, all []view.Audited, one, compare bool) error {
	switch {
	case a.machine():
		if !compare {
			for i := range all {
				all[i].Before = ""
			}
		}
		return a.value(append([]view.Audited{}, all...))
	case compare:
		for _, e := range all {
			a.printf("revision %d  %s  %s  %s\n%s\n", e.Revision, stamp(e.At), e.By, e.Note, e.Changes())
		}
		return nil
	case one:
		a.printf("%s", all[0].Document)
		return nil
	}
	rows := [][]string{{"REVISION", "AT", "BY", "STATE", "BLUE", "GREEN", "NOTE"}}
	for _, e := range all {
		row := []string{fmt.Sprint(e.Revision), stamp(e.At), e.By, "?", "?", "?", e.Note}
		if ch, err := e.Channel(); err == nil {
			copy(row[3:6], channelRow(ch)[2:5])
		}
		rows = append(rows, row)
	}
	table(a.streams.Out, rows)
	rec, err := run.NewRunner(s).Get(ctx, channel)
	if errors.Is(err, run.ErrNoRelease) {
		return nil
	}
	if err != nil {
		return err
	}
	a.printf("\nrelease %s\n", rec.Release())
	rows = [][]string{{"AT", "BY", "SAID", "AT STEP", "THEN", "WHY"}}
	for _, c := range rec.Log {
		rows = append(rows, []string{stamp(c.At), c.By, string(c.Input), c.Step, string(c.Status), c.Why})
	}
	table(a.streams.Out, rows)
	return nil
}
