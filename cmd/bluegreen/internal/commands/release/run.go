package release

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
)

func newRunCommand(g *session.Globals) *cobra.Command {
	r := &runner{client: g.NewClient()}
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

func newRollbackCommand(g *session.Globals) *cobra.Command {
	r := &runner{client: g.NewClient()}
	return r.bindCommand(&cobra.Command{
		Use: "rollback CHANNEL", Short: "Deploy the old code again when it is too late for an abort",
		Long: `This command reverts the last release of the channel, after it is completed or while its second
colour is being replaced. It drains one colour, deploys the old code there, gives it all traffic
at once, and then does the same for the other colour. It has no gates and no hold times.

It deploys as the plan of that release says, with BLUE_GREEN_RESTORE=true, so run it where you
run apply. It exits 0 when both colours have the old code. If it is interrupted, run it again.`,
		Example: `bluegreen rollback checkout --note "wrong totals"`,
		Args:    usage.ExactArgs("CHANNEL"),
		RunE:    func(cmd *cobra.Command, args []string) error { return rollBack(cmd.Context(), r, args[0]) },
	}, session.RunReleaseFlags)
}

func rollBack(ctx context.Context, r *runner, channel string) error {
	return r.withReleaseRunner(ctx, func(s *store.Store, releases *run.Runner) error {
		rec, err := releases.Get(ctx, channel)
		if err == nil && !rec.State.Rollback {
			rec, err = releases.Submit(ctx, channel, run.Rollback, r.client.Note)
		}
		switch {
		case err != nil:
			return err
		case rec.State.Over():
			return printReleaseState(r.client.Out, rec)
		}
		if r.stepLog != nil {
			r.stepLog.lastSkippedRevision = rec.Revision - 1
		}
		if err := r.runToEnd(ctx, s, releases, channel); !errors.Is(err, exit.ErrReleaseGivenUp) {
			return err
		}
		return nil
	})
}
