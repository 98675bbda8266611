package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/lines"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// lineFlags contains the flags of all commands about lines of version sets.
type lineFlags struct {
	notes   string
	timeout time.Duration
}

func (a *app) lineCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "line", Short: "Manage version sets, for example of a batch engine", Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(a.lineListCommand(), a.lineShowCommand(), a.lineAddCommand(), a.lineSwapCommand(), a.linePercentCommand(), a.lineGrayCommand(),
		a.lineStep("rollback LINE", "Return all new units to the previous set", `Rollback makes the previous set the current one for all new units. Running units keep their
set. Afterwards there is no previous set, so running the command twice is harmless.`, func() lines.Step { return lines.Rollback() }),
		a.lineStep("zero LINE", "Stop the use of the current set at once", `Zero makes all new units use the previous set until an operator runs lift. It does not wait for
processes. Alerts use this command; it is safe to repeat. --note gives the reason.`, func() lines.Step { return lines.Zero(a.note) }),
		a.lineStep("lift LINE", "Allow changes of a line again after zero", `Lift allows percent and swap again after zero. It does not change the set of any unit. --by
names the person who decides it, --note the reason.`, func() lines.Step { return lines.Lift() }),
		a.lineRetireCommand(), a.lineRepairCommand(), a.lineExplainCommand(), a.lineHistoryCommand())
	return cmd
}

// add adds the flags to a command.
func (f *lineFlags) add(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().DurationVar(&f.timeout, "timeout", 2*time.Minute, "time limit of the wait until all processes follow")
	return cmd
}

// addNotes adds the flag for commands that need the units of each process.
func (f *lineFlags) addNotes(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringVar(&f.notes, "notes-group", "", "group in which processes record their running units (default: that of the rules)")
	return cmd
}

// withLines connects to Nacos, calls f, and disconnects.
func (a *app) withLines(ctx context.Context, flags *lineFlags, f func(l *lines.Lines, s *store.Store) error) error {
	return a.withStore(ctx, func(s *store.Store, _ *Connection) error {
		opts := []lines.Option{lines.WithTimeout(flags.timeout), lines.WithObserver(a.progress)}
		if a.dryRun {
			opts = append(opts, lines.WithoutWaiting())
		}
		end := func() error { return nil }
		if flags.notes != "" {
			notes, err := a.notes(flags.notes)
			if err != nil {
				return err
			}
			end = (&Connection{Close: notes.Close}).close
			opts = append(opts, lines.WithNotes(lineNotes{notes, a.dryRun}))
		}
		err := errors.Join(f(lines.New(s, opts...), s), end())
		if r := (&lines.RefusedError{}); errors.As(err, &r) {
			return &refused{err}
		}
		return err
	})
}

// notes opens the group in which processes record their units.
func (a *app) notes(group string) (*nacos.Nacos, error) {
	target, err := a.target.resolve()
	if err != nil {
		return nil, err
	}
	cfg := target.Nacos
	cfg.Group, cfg.Logger = group, slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	n, err := nacos.Open(cfg)
	if err != nil {
		return nil, usageError{err}
	}
	return n, nil
}

// lineNotes omits all writes in a dry run.
type lineNotes struct {
	line.Notes

	dry bool
}

// Publish implements [line.Notes].
func (n lineNotes) Publish(ctx context.Context, dataID, content, old string) error {
	if n.dry {
		return nil
	}
	return n.Notes.Publish(ctx, dataID, content, old)
}

// moved prints the state of a line after a step. The state is in force even if some processes do
// not follow it in time. In that case moved prints it as text and returns the error that names the
// processes; the JSON and YAML forms of this error contain the revision.
func (a *app) moved(l *line.Line, err error) error {
	if _, isHeld := errors.AsType[*lines.HeldError](err); err != nil && (!isHeld || a.machine()) {
		return err
	}
	if a.machine() {
		return a.value(l)
	}
	a.printf("%s\n", lineText(l))
	return err
}

// moveLine connects to Nacos, applies a step to a line, and publishes the result.
func (a *app) moveLine(ctx context.Context, flags *lineFlags, name string, step lines.Step) error {
	return a.withLines(ctx, flags, func(l *lines.Lines, _ *store.Store) error { return a.moved(l.Move(ctx, name, step)) })
}

// lineStep returns a command with a line as its only argument.
func (a *app) lineStep(use, short, long string, step func() lines.Step) *cobra.Command {
	var f lineFlags
	return f.add(&cobra.Command{
		Use: use, Short: short, Long: long, Args: args("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Name() == "lift" && a.note == "" {
				return usagef("line lift: --note is missing: why may %s go on?", args[0])
			}
			return a.moveLine(cmd.Context(), &f, args[0], step())
		},
	})
}

func (a *app) lineAddCommand() *cobra.Command {
	var f lineFlags
	return f.add(&cobra.Command{
		Use: "add LINE SET [NAME=VALUE]...", Short: "Add a version set",
		Long: `Add adds a version set to a line. A set has named values that the program reads, such as
home=/opt/spark-3.5.1 image=spark:3.5.1. New units use it only after swap. A set never
changes, and its name cannot be used again. If the line does not exist, add creates it and
all units use this set.`,
		Args: func(cmd *cobra.Command, got []string) error { return args("LINE", "SET")(cmd, got[:min(2, len(got))]) },
		RunE: func(cmd *cobra.Command, args []string) error {
			set := line.Set{Name: args[1], Values: map[string]string{}}
			for _, item := range args[2:] {
				name, value, ok := strings.Cut(item, "=")
				if _, twice := set.Values[name]; !ok || name == "" || twice {
					return usagef("line add: %q: want each name once, as name=value", item)
				}
				set.Values[name] = value
			}
			return a.withLines(cmd.Context(), &f, func(l *lines.Lines, _ *store.Store) error { return a.moved(l.Add(cmd.Context(), args[0], set)) })
		},
	})
}

func (a *app) lineSwapCommand() *cobra.Command {
	var f lineFlags
	var share float64
	cmd := f.add(&cobra.Command{
		Use: "swap LINE SET", Short: "Make a set the current one, for a percentage of new units",
		Long: `Swap makes a set the current one. The old current set becomes the previous one, so that
rollback can return to it. Without --percent, no unit uses the new set at first; the
command percent increases its part.`,
		Args: args("LINE", "SET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.moveLine(cmd.Context(), &f, args[0], lines.Swap(args[1], share))
		},
	})
	cmd.Flags().Float64Var(&share, "percent", 0, "percentage of new units that use the set at once")
	return cmd
}

func (a *app) linePercentCommand() *cobra.Command {
	var f lineFlags
	return f.add(&cobra.Command{
		Use: "percent LINE PERCENT", Short: "Change the percentage of new units that use the current set",
		Long: `Percent sets the percentage of new units that use the current set. If the line has a key,
such as the tenant, a higher percentage keeps all tenants that already use the set. At 0 and
100, the gray rules have no effect.`,
		Args: args("LINE", "PERCENT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			share, err := value.Percent(args[1])
			if err != nil {
				return usagef("line percent: %w", err)
			}
			return a.moveLine(cmd.Context(), &f, args[0], lines.Percent(share))
		},
	})
}

func (a *app) lineGrayCommand() *cobra.Command {
	var f lineFlags
	return f.add(&cobra.Command{
		Use: "gray LINE [FILE]", Short: "Print the rules for early users of the current set, or replace them by a file",
		Args: oneOr("LINE", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return a.withLines(cmd.Context(), &f, func(l *lines.Lines, _ *store.Store) error {
					now, err := l.Line(cmd.Context(), args[0])
					if err != nil {
						return err
					}
					if a.machine() {
						return a.value(now.Gray)
					}
					text, err := sdk.Render(now.Gray)
					a.printf("%s", text)
					return err
				})
			}
			text, err := a.readText(args[1])
			if err != nil {
				return err
			}
			gray, err := lines.ParseGray(text)
			if err != nil {
				return usageError{fmt.Errorf("%s: %w", args[1], err)}
			}
			return a.withLines(cmd.Context(), &f, func(l *lines.Lines, _ *store.Store) error {
				return a.moved(l.SetGray(cmd.Context(), args[0], gray))
			})
		},
	})
}

func (a *app) lineRepairCommand() *cobra.Command {
	var f lineFlags
	return f.add(&cobra.Command{
		Use: "repair LINE", Short: "Publish a line above every known revision",
		Long: `Repair fixes a line after an old backup was restored, or a document was deleted or edited in
the console. It publishes the document, or the last one of the history.`,
		Args: args("LINE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withLines(cmd.Context(), &f, func(l *lines.Lines, _ *store.Store) error { return a.moved(l.Repair(cmd.Context(), args[0])) })
		},
	})
}

func (a *app) lineRetireCommand() *cobra.Command {
	var f lineFlags
	var wait time.Duration
	var over lines.Over
	cmd := f.addNotes(&cobra.Command{
		Use: "retire LINE SET", Short: "Remove a set after its last unit has ended",
		Long: `Retire removes a set that new units no longer use. It is refused while a process runs units
with the set, or while a vanished process may have left some; the error names the
processes. With --wait it waits for them. The units of a vanished process are unknown until
another process has taken them over, or until you declare them ended: with --over for
processes, or with --longest for all units that are older than that.`,
		Args: args("LINE", "SET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(over.Boots) > 0 && a.note == "" {
				return usagef("line retire: --note is missing: how is it known that the units of %s are over?", strings.Join(over.Boots, ", "))
			}
			return a.withLines(cmd.Context(), &f, func(l *lines.Lines, _ *store.Store) error {
				now, err := l.Retire(cmd.Context(), args[0], args[1], wait, over)
				if err != nil && now != nil && now.Set(args[1]) != nil {
					return err // the set is still there
				}
				return a.moved(now, err)
			})
		},
	})
	f.add(cmd).Flags().DurationVar(&wait, "wait", 0, "how long to wait for the last unit")
	cmd.Flags().StringSliceVar(&over.Boots, "over", nil, "boot ids of vanished processes whose units have ended")
	cmd.Flags().DurationVar(&over.Longest, "longest", 0, "longest duration of a unit; 0: unknown")
	return cmd
}
