// Package releases has the commands that run a release by its plan, and that steer it.
package releases

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// Commands returns the commands of this group.
func Commands(g *session.Globals) []*cobra.Command {
	return []*cobra.Command{
		newApplyCommand(g), newConfigCommand(g), newRunCommand(g), newRollbackCommand(g), newStatusCommand(g),
		newPromoteCommand(g), newAbortCommand(g), newOverrideCommand(g),
		newOperatorInputCommand(g, "pause", record.Pause, "Pause a release"),
		newOperatorInputCommand(g, "resume", record.Resume, "Continue a paused release"),
		newOperatorInputCommand(g, "retry", record.Retry, "Repeat the failed step, or deploy again after an abort"),
		newOperatorInputCommand(g, "give-up", record.GiveUp, "End an aborted release with the old code on both colours"),
	}
}
