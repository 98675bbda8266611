package setup

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

const hookHelp = `This command runs the --on-publish command (the hook) with the current rules of a channel.

All commands that publish rules run the hook after each publish. Use it for systems that must
follow the traffic split, such as a proxy at the edge. The hook gets these variables

  BLUE_GREEN_CHANNEL, BLUE_GREEN_REVISION, BLUE_GREEN_STEP
  BLUE_GREEN_STATE                               idle or active
  BLUE_GREEN_SHARE_BLUE, BLUE_GREEN_SHARE_GREEN  numbers; idle: split evenly
  BLUE_GREEN_STAGE_BLUE, BLUE_GREEN_STAGE_GREEN  out, registered, consuming or full
  BLUE_GREEN_DRAINED                             the colour that is out or being taken out

and the same values as one JSON object on standard input. The hook must set the given
split, regardless of the previous one. If it fails or takes longer than --hook-timeout, the
operation continues, because processes already follow the rules, and ends with exit code 8.
Use "bluegreen hook" to run it again.

With --watch, and in apply and run, the hook also runs after the publishes of other operators
and of the panel. Nacos records the last split that the hook has set. A command without --on-publish
then waits up to 10 s for the proxy, and ends with exit code 8 if it does not follow.`

func newHookCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var watch, forget bool
	cmd := &cobra.Command{
		Use: "hook CHANNEL", Short: "Run the --on-publish command for the current rules of a channel", Long: hookHelp,
		Example: "bluegreen hook checkout --on-publish ./set-weights.sh\nbluegreen hook checkout --on-publish ./set-weights.sh --watch",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case watch && forget:
				return exit.Usagef("%s: want --watch or --forget, not both", cmd.CommandPath())
			case g.OnPublish == "" && !forget:
				return exit.Usagef("%s: --on-publish is missing", cmd.CommandPath())
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				if forget {
					return g.Out.EncodeIfStructured(map[string]any{"channel": args[0]}, s.ForgetHooks(cmd.Context(), args[0]))
				}
				doc, err := s.SyncHooks(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				if watch {
					client.Activity.Stop()
					session.RunHookOnChanges(cmd.Context(), g.Out, s, args[0])
					return nil
				}
				return g.Out.EncodeIfStructured(map[string]any{"channel": doc.Name, "revision": doc.Revision}, nil)
			})
		},
	}
	cmd.Flags().BoolVar(&watch, "watch", false, "keep running, and run the --on-publish command after every change of the channel")
	cmd.Flags().BoolVar(&forget, "forget", false, "record that no proxy follows the channel any more")
	return client.Bind(cmd, session.FlagBy|session.FlagOnPublish)
}
