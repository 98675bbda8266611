package versionsets

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// newStepCommand returns a command with LINE as its only argument.
func newStepCommand(g *session.Globals, name, short, long string, step func() versionset.Step) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	return client.Bind(f.addTimeoutFlag(&cobra.Command{
		Use: name + " LINE", Short: short, Long: long,
		Example: "bluegreen line " + name + ` spark --note "ticket 4711"`,
		Args:    usage.ExactArgs("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if name == "lift" && g.Note == "" {
				return exit.Usagef("line lift: --note is missing: say why %s may use its current version set again", args[0])
			}
			return applyStep(cmd.Context(), client, &f, args[0], step())
		},
	}), session.WriteFlags|session.FlagDryRun)
}

// printStepResult prints the state of a line after a step. The state is in force even if some processes do
// not follow it in time. In that case moved prints it as text and returns the error that names the
// processes; the JSON and YAML forms of this error contain the revision.
func printStepResult(out *printer.Printer, l *line.Line, err error) error {
	if _, isHeld := errors.AsType[*versionset.HeldError](err); err != nil && (!isHeld || out.IsStructured()) {
		return err
	}
	if out.IsStructured() {
		return out.Encode(l)
	}
	out.Printf("%s\n", summarizeVersionSets(l))
	return err
}

// applyStep connects to Nacos, applies a step to a line, and publishes the result.
func applyStep(ctx context.Context, client *session.Client, flags *commonFlags, name string, step versionset.Step) error {
	return withVersionSets(ctx, client, flags, func(l *versionset.Lines) error {
		now, err := l.Move(ctx, name, step)
		return printStepResult(client.Out, now, err)
	})
}

func newAddCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	return client.Bind(f.addTimeoutFlag(&cobra.Command{
		Use: "add LINE SET [NAME=VALUE]...", Short: "Add a version set",
		Long: `This command adds a version set to LINE. A set has named values that the program reads, such
as home=/opt/spark-3.5.1 image=spark:3.5.1. New units of work use it only after "bluegreen line
swap". A set never changes, and its name cannot be used again. If LINE does not exist, add
creates it and all units use this set.`,
		Example: "bluegreen line add spark 3.5.1 home=/opt/spark-3.5.1",
		Args:    usage.AtLeastArgs("LINE", "SET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			set := line.Set{Name: args[1], Values: map[string]string{}}
			for _, item := range args[2:] {
				name, value, ok := strings.Cut(item, "=")
				if _, twice := set.Values[name]; !ok || name == "" || twice {
					return exit.Usagef("line add: invalid argument %q: want each name once, as name=value", item)
				}
				set.Values[name] = value
			}
			return withVersionSets(cmd.Context(), client, &f, func(l *versionset.Lines) error {
				now, err := l.Add(cmd.Context(), args[0], set)
				return printStepResult(g.Out, now, err)
			})
		},
	}), session.WriteFlags|session.FlagDryRun)
}

func newSwapCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	var share float64
	cmd := f.addTimeoutFlag(&cobra.Command{
		Use: "swap LINE SET", Short: "Make a version set current, for a percentage of new units of work",
		Long: `This command makes a set the current one. The old current set becomes the previous one, so that
rollback can return to it. Without --percent, no unit uses the new set at first; "bluegreen line
percent" increases the percentage.`,
		Example: "bluegreen line swap spark 3.5.1 --percent 5",
		Args:    usage.ExactArgs("LINE", "SET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return applyStep(cmd.Context(), client, &f, args[0], versionset.Swap(args[1], share))
		},
	})
	cmd.Flags().Float64Var(&share, "percent", 0, "initial percentage of new units of work that use the version set")
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}

func newPercentCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	return client.Bind(f.addTimeoutFlag(&cobra.Command{
		Use: "percent LINE PERCENT", Short: "Change the percentage of new units of work that use the current version set",
		Long: `This command sets the percentage of new units of work that use the current set. If LINE has a key,
such as the tenant, a higher percentage keeps all tenants that already use the set. At 0 and
100, the gray rules have no effect.`,
		Example: "bluegreen line percent spark 20",
		Args:    usage.ExactArgs("LINE", "PERCENT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			share, err := value.Percent(args[1])
			if err != nil {
				return exit.Usagef("line percent: %w", err)
			}
			return applyStep(cmd.Context(), client, &f, args[0], versionset.Percent(share))
		},
	}), session.WriteFlags|session.FlagDryRun)
}

func newGrayCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	return client.Bind(f.addTimeoutFlag(&cobra.Command{
		Use: "gray LINE [FILE]", Short: "Print or replace the gray rules that select early users of the current version set",
		Example: "bluegreen line gray spark gray.yaml",
		Args:    usage.RequireFirstArg("LINE", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return withVersionSets(cmd.Context(), client, &f, func(l *versionset.Lines) error {
					now, err := l.Line(cmd.Context(), args[0])
					if err != nil {
						return err
					}
					if g.Out.IsStructured() {
						return g.Out.Encode(now.Gray)
					}
					text, err := sdk.Render(now.Gray)
					g.Out.PrintDocument(text)
					return err
				})
			}
			text, err := input.ReadYAML(g.Out, args[1])
			if err != nil {
				return err
			}
			gray, err := versionset.ParseGray(text)
			if err != nil {
				return exit.Usagef("%s: %w", args[1], err)
			}
			return withVersionSets(cmd.Context(), client, &f, func(l *versionset.Lines) error {
				now, err := l.SetGray(cmd.Context(), args[0], gray)
				return printStepResult(g.Out, now, err)
			})
		},
	}), session.WriteFlags|session.FlagDryRun)
}

func newRepairCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	return client.Bind(f.addTimeoutFlag(&cobra.Command{
		Use: "repair LINE", Short: "Publish the version sets of LINE again, with a revision higher than any known revision",
		Long: `This command fixes LINE after an old backup was restored, or a document was deleted or edited
in the console. It publishes the document, or the last one of the history.`,
		Example: "bluegreen line repair spark",
		Args:    usage.ExactArgs("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withVersionSets(cmd.Context(), client, &f, func(l *versionset.Lines) error {
				now, err := l.Repair(cmd.Context(), args[0])
				return printStepResult(g.Out, now, err)
			})
		},
	}), session.WriteFlags|session.FlagDryRun)
}

func newRetireCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var f commonFlags
	var wait time.Duration
	var over versionset.Over
	cmd := f.addNotesGroupFlag(&cobra.Command{
		Use: "retire LINE SET", Short: "Remove a version set after its last unit of work has ended",
		Long: `This command removes a set that new units no longer use. It is refused while a process runs
units with the set, or while a vanished process may have left some; the error names the
processes. With --wait it waits for them. The units of a vanished process are unknown until
another process has taken them over, or until you declare them ended: with --over for processes,
or with --longest for all units that are older than that.`,
		Example: "bluegreen line retire spark 3.4.2 --wait 12h",
		Args:    usage.ExactArgs("LINE", "SET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(over.Boots) > 0 && g.Note == "" {
				return exit.Usagef("line retire: --note is missing: say how you know that the units of work of processes %s have ended", strings.Join(over.Boots, ", "))
			}
			return withVersionSets(cmd.Context(), client, &f, func(l *versionset.Lines) error {
				now, err := l.Retire(cmd.Context(), args[0], args[1], wait, over)
				if err != nil && now != nil && now.Set(args[1]) != nil {
					return err // the set is still there
				}
				return printStepResult(g.Out, now, err)
			})
		},
	})
	f.addTimeoutFlag(cmd).Flags().DurationVar(&wait, "wait", 0, "how long to wait for the last unit of work to end")
	cmd.Flags().StringSliceVar(&over.Boots, "over", nil, "boot ids of vanished processes whose units of work have ended")
	cmd.Flags().DurationVar(&over.Longest, "longest", 0, "longest duration of a unit of work; 0: unknown")
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}
