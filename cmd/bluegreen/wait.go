package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// waitFor contains the flags of wait.
type waitFor struct {
	channel, color string
	drained, watch bool
}

func (a *app) waitCommand() *cobra.Command {
	var w waitFor
	cmd := &cobra.Command{
		Use: "wait CHANNEL [COLOUR --drained]", Short: "Wait until all processes have converged, or a colour is drained",
		Long: `Wait exits 0 when all processes follow the rules of the channel. With --drained it exits 0
when the colour is certified as drained, and prints the certificate with the report of each
process; you can then restart the colour. Otherwise it exits 3 or 6 and names the processes
that still work. It prints each second what it waits for.

It waits for the operation that drains the colour, and for its certificate. If the colour
was drained by hand and has no valid certificate, the command measures the colour itself.
With --watch it keeps checking, and exits 6 as soon as the colour starts any work.

Channel and colour may be flags, too: wait --drained --channel checkout --color blue`,
		Args: upTo(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := w.parse(args)
			if err != nil {
				return err
			}
			a.progressEvery = time.Second
			if !w.drained {
				return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) {
					return s.WaitConverged(cmd.Context(), w.channel, a.waits.timeout)
				})
			}
			return a.waitDrained(cmd.Context(), w.channel, color, w.watch)
		},
	}
	f := cmd.Flags()
	f.StringVar(&w.channel, "channel", "", "the channel")
	f.StringVar(&w.color, "color", "", "the colour: blue or green")
	f.BoolVar(&w.drained, "drained", false, "wait until the colour is certified as drained")
	f.BoolVar(&w.watch, "watch", false, "keep checking until the certificate is revoked")
	return a.waits.add(cmd)
}

// parse combines the arguments with the flags.
func (w *waitFor) parse(args []string) (sdk.Color, error) {
	for i, flag := range []*string{&w.channel, &w.color} {
		if i >= len(args) {
			break
		}
		if name := []string{"--channel", "--color"}[i]; *flag != "" {
			return 0, usagef("wait: %q and %s %s are one too many", args[i], name, *flag)
		}
		*flag = args[i]
	}
	switch {
	case w.channel == "":
		return 0, usagef("wait: CHANNEL is missing")
	case w.drained != (w.color != ""):
		return 0, usagef("wait: --drained and a colour belong together")
	case w.watch && !w.drained:
		return 0, usagef("wait: --watch needs --drained")
	case !w.drained:
		return 0, nil
	}
	return parseColor(w.color)
}

func (a *app) waitDrained(ctx context.Context, channel string, color sdk.Color, watch bool) error {
	return a.withStore(ctx, func(s *store.Store, _ *Connection) error {
		cert, err := s.WaitDrained(ctx, channel, color)
		if err == nil {
			err = checkFence(ctx, s, channel)
		}
		if err != nil {
			return err
		}
		if err := a.showCertificate(cert); err != nil {
			return err
		}
		if !cert.Drained {
			return fmt.Errorf("%s/%s: a wait was forced: %w", channel, color, store.ErrNotDrained)
		}
		if !watch {
			return nil
		}
		return s.Watch(ctx, channel, color)
	})
}

func (a *app) agentCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "agent", Short: "Show missing processes, and declare them dead", Args: args(),
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(a.agentListCommand(), a.agentDeadCommand())
	return cmd
}

func (a *app) agentListCommand() *cobra.Command {
	return &cobra.Command{
		Use: "list CHANNEL", Short: "List the processes of a release, with the missing ones",
		Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				missing, err := s.Missing(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				roster, err := s.Roster(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				return a.showRoster(args[0], roster, missing)
			})
		},
	}
}

// Agents is the output of agent list in JSON and YAML.
type Agents struct {
	Roster  *store.Roster `json:"roster"`  // null: the channel has no release
	Missing []store.Hold  `json:"missing"` // unknown state, until an operator declares them dead
}

func (a *app) showRoster(channel string, roster *store.Roster, missing []sdk.Identity) error {
	out := Agents{Roster: roster, Missing: []store.Hold{}}
	gone := map[string]bool{}
	for _, id := range missing {
		gone[id.Boot] = true
		out.Missing = append(out.Missing, store.Hold{Kind: store.Missing, Service: id.Service, Color: id.Color, Host: id.Host, PID: id.PID, Boot: id.Boot})
	}
	if a.machine() {
		return a.value(out)
	}
	if roster == nil {
		a.printf("channel %s has no release\n", channel)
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
		rows = append(rows, []string{"-", "-", d.Boot, "dead, says " + d.By + ": " + d.Reason})
	}
	table(a.streams.Out, rows)
	return nil
}

func (a *app) agentDeadCommand() *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use: "dead CHANNEL BOOT…", Short: "Declare missing processes dead, by their boot ids",
		Long: `A process that vanished without a goodbye may be dead. It may also be cut off and still
call others or be called. Its state is unknown and blocks the release. Dead declares that
you have checked it. The certificate keeps your name and the reason.`,
		Args: func(cmd *cobra.Command, got []string) error {
			if len(got) < 2 {
				return args("CHANNEL", "BOOT")(cmd, got)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if reason == "" {
				return usagef("agent dead: --reason is missing: how is it known that the process is dead?")
			}
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				return s.DeclareDead(cmd.Context(), args[0], reason, args[1:]...)
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "how you know it; required")
	return cmd
}
