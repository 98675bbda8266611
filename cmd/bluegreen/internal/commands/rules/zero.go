package rules

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

func newZeroCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "zero CHANNEL COLOUR", Short: "Emergency stop: take all traffic from a colour until an operator runs lift",
		Long: `This command takes the traffic share, consumer groups and jobs from a colour with one publish.
It publishes at once, and then waits until all processes follow. If that wait times out, it
exits 3, but the change stays in force.

The colour gets no work until an operator runs lift; other commands and running releases cannot
change that. Alerts use this command; it is safe to repeat. --note gives the reason.`,
		Example: `bluegreen zero checkout blue --note "error rate above 5 %"`,
		Args:    usage.ExactArgs("CHANNEL", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := input.ParseColor(args[1])
			if err != nil {
				return err
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Zero(cmd.Context(), args[0], color, g.Note) })
		},
	}, session.PublishFlags|session.FlagDryRun)
}

func newLiftCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "lift CHANNEL", Short: "Allow traffic on a colour again after the emergency stop (bluegreen zero)",
		Long: `This command ends the emergency stop of "bluegreen zero". The colour still has no share; the
command share or the running release sets one. --by names the person who decides it, --note the
reason.`,
		Example: `bluegreen lift checkout --note "the cause was in the database"`,
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if g.Note == "" {
				return exit.Usagef("lift: --note is missing: say why the stopped colour of channel %s may get traffic again", args[0])
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Lift(cmd.Context(), args[0]) })
		},
	}, session.PublishFlags|session.FlagDryRun)
}
