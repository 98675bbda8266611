// Package planning has the commands that check a plan without running it.
package planning

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
)

// Commands returns the commands of this group.
func Commands(g *session.Globals) []*cobra.Command {
	return []*cobra.Command{
		newPlanCommand(g),
		newSimulateCommand(g),
		newNotifyCommand(g),
	}
}
