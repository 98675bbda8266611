package setup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newAgentCommand(g *session.Globals) *cobra.Command {
	return usage.NewParentCommand("agent", "Show missing processes, and declare them dead", newAgentListCommand(g), newAgentDeadCommand(g))
}

func newAgentListCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "list CHANNEL", Short: "List the processes of a release, with the missing ones",
		Example: "bluegreen agent list checkout",
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				missing, err := s.Missing(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				roster, err := s.Roster(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				return printRoster(g.Out, args[0], roster, missing)
			})
		},
	}, session.ReadOnlyFlags)
}

// agentList is the output of agent list in JSON and YAML.
type agentList struct {
	Roster  *roster.Document `json:"roster"`  // null: the channel has no release
	Missing []fleet.Blocker  `json:"missing"` // unknown state, until an operator declares them dead
}

func printRoster(out *printer.Printer, channel string, roster *roster.Document, missing []sdk.Identity) error {
	list := agentList{Roster: roster, Missing: []fleet.Blocker{}}
	gone := map[string]bool{}
	for _, id := range missing {
		gone[id.Boot] = true
		list.Missing = append(list.Missing, fleet.Blocker{Kind: fleet.KindMissing, Service: id.Service, Color: id.Color, Host: id.Host, PID: id.PID, Boot: id.Boot})
	}
	if out.IsStructured() {
		return out.Encode(list)
	}
	if roster == nil {
		out.Printf("channel %s has no release\n", channel)
		return nil
	}
	rows := [][]string{{"PROCESS", "HOST", "BOOT", "STATE"}}
	for _, key := range slices.Sorted(maps.Keys(roster.Processes)) {
		for _, p := range roster.Processes[key] {
			state := "seen"
			switch {
			case gone[p.Boot]:
				state = "MISSING"
			case p.Excused:
				state = "drained: may be restarted"
			}
			rows = append(rows, []string{key, fmt.Sprintf("%s:%d", cmp.Or(p.Host, "-"), p.PID), p.Boot, state})
		}
	}
	for _, d := range roster.Dead {
		rows = append(rows, []string{"-", "-", d.Boot, "declared dead by " + d.By + ": " + d.Reason})
	}
	printer.WriteTable(out.Stdout, rows)
	return nil
}

func newAgentDeadCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var reason string
	cmd := &cobra.Command{
		Use: "dead CHANNEL BOOT…", Short: "Declare missing processes dead, by their boot ids",
		Long: `A process that vanished without reporting its shutdown may be dead. It may also be cut off from
Nacos and still send or receive calls. Its state is unknown, which blocks the release. With this
command you confirm that the process is dead. The certificate keeps your name and the reason.`,
		Example: `bluegreen agent dead checkout 3f9c2a1b --reason "node 7 is powered off"`,
		Args:    usage.AtLeastArgs("CHANNEL", "BOOT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if reason == "" {
				return exit.Usagef("agent dead: --reason is missing: say how you know that the process is dead")
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				return s.DeclareDead(cmd.Context(), args[0], reason, args[1:]...)
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "how you know that the processes are dead; required")
	return client.Bind(cmd, session.FlagBy)
}
