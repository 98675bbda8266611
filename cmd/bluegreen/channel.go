package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (a *app) channelCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "channel", Short: "Create, list, show, change and delete channels",
		Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	var services []string
	create := &cobra.Command{
		Use: "create CHANNEL --services A,B", Short: "Create a channel", Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(services) == 0 {
				return usagef("channel create: --services is missing")
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return s.Create(cmd.Context(), args[0], services)
			})
		},
	}
	create.Flags().StringSliceVar(&services, "services", nil, "services that are released together")
	cmd.AddCommand(create, a.channelSetCommand(),
		&cobra.Command{
			Use: "list", Short: "List all channels", Args: args(),
			RunE: func(cmd *cobra.Command, _ []string) error { return a.list(cmd.Context()) },
		},
		&cobra.Command{
			Use: "get CHANNEL", Short: "Print a channel's document", Args: args("CHANNEL"),
			RunE: func(cmd *cobra.Command, args []string) error { return a.document(cmd.Context(), args[0]) },
		},
		&cobra.Command{
			Use: "delete CHANNEL", Short: "Delete a channel without a release", Args: args("CHANNEL"),
			RunE: func(cmd *cobra.Command, args []string) error {
				return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
					return s.Delete(cmd.Context(), args[0])
				})
			},
		})
	return cmd
}

func (a *app) channelSetCommand() *cobra.Command {
	var to store.Basics
	cmd := &cobra.Command{
		Use: "set CHANNEL", Short: "Change a channel without a release", Args: args("CHANNEL"),
		Long: `Set changes the services that are released together, and what happens to a call whose
colour has no live instance. Fields without a flag keep their values, and so do the gray
rules. The command is refused while a release runs in the channel.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(to.Services) == 0 && to.WhenEmpty == "" {
				return usagef("channel set: nothing to change: set --services or --when-empty")
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return s.Configure(cmd.Context(), args[0], to)
			})
		},
	}
	cmd.Flags().StringSliceVar(&to.Services, "services", nil, "services that are released together")
	cmd.Flags().StringVar((*string)(&to.WhenEmpty), "when-empty", "", "calls without a live instance of their colour: other sends them to the other colour, fail rejects them")
	return cmd
}

func (a *app) document(ctx context.Context, channel string) error {
	return a.withStore(ctx, func(s *store.Store, _ *Connection) error {
		doc, err := s.Document(ctx, channel)
		if err != nil {
			return err
		}
		if a.machine() {
			return a.value(doc.Channel)
		}
		a.printf("%s", doc.Text)
		return nil
	})
}

// list prints all channels. For a channel that cannot be read, it prints the error.
func (a *app) list(ctx context.Context) error {
	return a.withStore(ctx, func(s *store.Store, _ *Connection) error {
		names, err := s.Channels(ctx)
		if err != nil {
			return err
		}
		channels := []*sdk.Channel{}
		rows := [][]string{{"CHANNEL", "REVISION", "STATE", "BLUE", "GREEN", "RELEASE", "SERVICES"}}
		for _, name := range names {
			doc, err := s.Document(ctx, name)
			if err != nil {
				rows = append(rows, []string{name, "?", err.Error()})
				continue
			}
			channels = append(channels, doc.Channel)
			rows = append(rows, channelRow(doc.Channel))
		}
		switch {
		case a.machine():
			return a.value(channels)
		case len(names) == 0:
			a.printf("no channels; make one with: bluegreen channel create NAME --services A,B\n")
		default:
			table(a.streams.Out, rows)
		}
		return nil
	})
}

func channelRow(ch *sdk.Channel) []string {
	colors := sdk.Both("-")
	if ch.IsActive() {
		for _, c := range sdk.Colors {
			colors = colors.With(c, view.Percent(ch.Share, c)+" "+ch.Stage.Of(c).String())
		}
	}
	return []string{
		ch.Name, fmt.Sprint(ch.Revision), string(ch.State), colors.Blue, colors.Green, dash(ch.Release.ID), strings.Join(ch.Services, ", "),
	}
}
