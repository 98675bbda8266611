// Package versionsets has the command line, which manages a named series of version sets.
package versionsets

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
)

// Commands returns the commands of this group.
func Commands(g *session.Globals) []*cobra.Command {
	cmd := usage.NewParentCommand("line", "Manage version sets, for example of a batch engine",
		newListCommand(g), newShowCommand(g), newAddCommand(g), newSwapCommand(g), newPercentCommand(g), newGrayCommand(g),
		newStepCommand(g, "rollback", "Return all new units of work to the previous version set", rollbackHelp, func() versionset.Step { return versionset.Rollback() }),
		newStepCommand(g, "zero", "Emergency stop: stop using the current version set at once", zeroHelp, func() versionset.Step { return versionset.Zero(g.Note) }),
		newStepCommand(g, "lift", "Allow changes again after the emergency stop (bluegreen line zero)", liftHelp, func() versionset.Step { return versionset.Lift() }),
		newRetireCommand(g), newRepairCommand(g), newExplainCommand(g), newHistoryCommand(g))
	cmd.Long = `LINE names a series of version sets, such as the installed versions of a batch engine. A new
unit of work, such as a job or a query, uses the current or the previous set, and keeps that set
until it ends.`
	return []*cobra.Command{cmd}
}

const rollbackHelp = `This command makes the previous set the current one for all new units of work. Running units keep their
set. Afterwards there is no previous set, so running the command twice is harmless.`

const zeroHelp = `This command makes all new units of work use the previous set until an operator runs lift. It publishes
this at once, and then waits until all processes follow. Alerts use this command; it is safe to
repeat. --note gives the reason.`

const liftHelp = `This command allows percent and swap again after zero. It does not change the set of any unit.
--by names the person who decides it, --note the reason.`
