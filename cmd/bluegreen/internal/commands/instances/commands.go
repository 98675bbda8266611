// Package instances has the command registry, which manages the instances of services without the SDK.
package instances

import (
	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
)

// Commands returns the commands of this group.
func Commands(g *session.Globals) []*cobra.Command {
	return []*cobra.Command{usage.NewParentCommand("registry", "Manage registered instances of services", newGuardCommand(g), newJavaCommand(g), newRestoreCommand(g))}
}
