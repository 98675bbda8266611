package setup

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

func newChannelCommand(g *session.Globals) *cobra.Command {
	return usage.NewParentCommand("channel", "Create, list, show, change and delete channels",
		newChannelCreateCommand(g), newChannelSetCommand(g), newChannelListCommand(g), newChannelGetCommand(g), newChannelDeleteCommand(g))
}

func newChannelCreateCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var services []string
	cmd := &cobra.Command{
		Use: "create CHANNEL --services A,B", Short: "Create a channel",
		Example: "bluegreen channel create checkout --services order,payment",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(services) == 0 {
				return exit.Usagef("channel create: --services is missing")
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				client.WarnIfNoProcess(cmd.Context(), s)
				return s.Create(cmd.Context(), args[0], services)
			})
		},
	}
	cmd.Flags().StringSliceVar(&services, "services", nil, "services that are released together")
	return client.Bind(cmd, session.WriteFlags|session.FlagOnPublish|session.FlagDryRun)
}

func newChannelSetCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var to store.Basics
	cmd := &cobra.Command{
		Use: "set CHANNEL", Short: "Change an idle channel",
		Long: `This command changes the services that are released together, and what happens to a call whose
colour has no live instance. Fields without a flag keep their values, and so do the gray rules.
The command is refused while a release runs in the channel.`,
		Example: "bluegreen channel set checkout --services order,payment,stock\nbluegreen channel set checkout --when-empty fail",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(to.Services) == 0 && to.WhenEmpty == "" {
				return exit.Usagef("channel set: nothing to change: set --services or --when-empty")
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return s.Configure(cmd.Context(), args[0], to)
			})
		},
	}
	cmd.Flags().StringSliceVar(&to.Services, "services", nil, "services that are released together")
	cmd.Flags().StringVar((*string)(&to.WhenEmpty), "when-empty", "", "what to do with a call whose colour has no live instance: other (use the other colour) or fail (reject the call)")
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun|session.FlagOnPublish)
}

func newChannelListCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "list", Short: "List all channels",
		Example: "bluegreen channel list",
		Args:    usage.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error { return g.Out.PrintChannels(cmd.Context(), s) })
		},
	}, session.ReadOnlyFlags)
}

func newChannelGetCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "get CHANNEL", Short: "Print a channel's document",
		Example: "bluegreen channel get checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE:    func(cmd *cobra.Command, args []string) error { return printDocument(cmd.Context(), client, args[0]) },
	}, session.ReadOnlyFlags)
}

func printDocument(ctx context.Context, client *session.Client, channel string) error {
	return client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) error {
		doc, err := s.Document(ctx, channel)
		if err != nil {
			return err
		}
		if client.Out.IsStructured() {
			return client.Out.Encode(doc.Channel)
		}
		client.Out.PrintDocument(doc.Text)
		return nil
	})
}

func newChannelDeleteCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "delete CHANNEL", Short: "Delete an idle channel",
		Example: "bluegreen channel delete checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error { return s.Delete(cmd.Context(), args[0]) })
		},
	}, session.WriteFlags|session.FlagOnPublish|session.FlagDryRun)
}

func newRepairCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "repair CHANNEL", Short: "Publish a channel's rules again, with a revision higher than any known revision",
		Long: `This command fixes a channel after an old backup was restored, a document was deleted or edited
in the console. It publishes the document, or the last valid one of the history, with a revision
higher than any in the processes, the index and the history.

If Nacos has lost the history too, repair takes the rules from the running processes. It then
also restores their other channels, the index and the consumer group migrations. With --force,
it prefers a stored document to their newer copy.`,
		Example: "bluegreen repair checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Repair(cmd.Context(), args[0]) })
		},
	}, session.PublishFlags|session.FlagDryRun)
}
