package rules

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newGrayCommand(g *session.Globals) *cobra.Command {
	return usage.NewParentCommand("gray", "Route requests to a colour by their attributes", newGrayGetCommand(g), newGraySetCommand(g))
}

func newGrayGetCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "get CHANNEL", Short: "Print the gray rules of a channel",
		Example: "bluegreen gray get checkout > gray.yaml",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				gray, err := s.Gray(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(gray)
				}
				text, err := sdk.Render(gray)
				g.Out.PrintDocument(text)
				return err
			})
		},
	}, session.ReadOnlyFlags)
}

func newGraySetCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "set CHANNEL FILE", Short: "Replace the gray rules of a channel",
		Long: `This command replaces the gray rules of a channel by those of a file and waits until all
processes have converged. A running release continues. An invalid file changes nothing; the
error names line and field. Rules that can never match, because an earlier rule takes all their
requests or because they have expired, are errors, too.`,
		Example: "bluegreen gray set checkout gray.yaml",
		Args:    usage.ExactArgs("CHANNEL", "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := input.ReadYAML(g.Out, args[1])
			if err != nil {
				return err
			}
			gray, err := transition.ParseGray(text)
			if err != nil {
				return exit.Usagef("%s: %w", args[1], err)
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.SetGray(cmd.Context(), args[0], gray) })
		},
	}, session.PublishFlags|session.FlagDryRun)
}
