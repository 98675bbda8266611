// Package jobs has the command job, which shows, runs and pauses timed jobs.
package jobs

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

// Commands returns the commands of this group.
func Commands(g *session.Globals) []*cobra.Command {
	return []*cobra.Command{usage.NewParentCommand("job", "Show, run and pause timed jobs",
		newJobListCommand(g), newJobStatusCommand(g), newJobRunCommand(g), newPauseCommand(g), newResumeCommand(g), newElasticjobCommand(g))}
}
