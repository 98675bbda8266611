package releases

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

func newRunCommand(g *session.Globals) *cobra.Command {
	r := newRunner(g.NewClient())
	cmd := &cobra.Command{
		Use: "run CHANNEL", Short: "Continue a release whose controlling process has exited",
		Long: `This command runs the stored release of the channel. It executes only the commands that this host
has applied, and those of a plan or template in the working directory or in --plan. It shows any
other command, and asks on a terminal. Without a yes or --accept-commands, it waits at the step
that needs the command, and still watches the traffic and aborts.`,
		Example: "bluegreen run checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return r.withReleaseRunner(cmd.Context(), func(s *store.Store, releases *release.Runner) error {
				return r.runToEnd(cmd.Context(), s, releases, args[0])
			})
		},
	}
	r.addPlanFlags(cmd)
	return r.bindCommand(cmd, session.RunReleaseFlags)
}
