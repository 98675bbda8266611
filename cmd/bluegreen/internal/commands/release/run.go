package release

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
)

func newRunCommand(g *session.Globals) *cobra.Command {
	r := newRunner(g.NewClient())
	return r.bindCommand(&cobra.Command{
		Use: "run CHANNEL", Short: "Continue a release whose controlling process has exited",
		Example: "bluegreen run checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return r.withReleaseRunner(cmd.Context(), func(s *store.Store, releases *run.Runner) error {
				return r.runToEnd(cmd.Context(), s, releases, args[0])
			})
		},
	}, session.RunReleaseFlags)
}
