package releases

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/input"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// newOperatorInputCommand returns a command that gives an operator's input to a release.
func newOperatorInputCommand(g *session.Globals, name string, in record.Input, short string) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: name + " CHANNEL", Short: short,
		Example: "bluegreen " + name + ` checkout --note "ticket 4711"`,
		Args:    usage.ExactArgs("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return sendOperatorInput(cmd.Context(), client, args[0], in)
		},
	}, session.WriteFlags|session.FlagDryRun)
}

func newPromoteCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	return client.Bind(&cobra.Command{
		Use: "promote CHANNEL [COLOUR]", Short: "Continue a waiting release, or give COLOUR all groups and jobs",
		Example: "bluegreen promote checkout\nbluegreen promote checkout blue",
		Args:    usage.RequireFirstArg("CHANNEL", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return sendOperatorInput(cmd.Context(), client, args[0], record.Continue)
			}
			color, err := input.ParseColor(args[1])
			if err != nil {
				return err
			}
			return client.ChangeChannel(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return s.Promote(cmd.Context(), args[0], color)
			})
		},
	}, session.PublishFlags|session.FlagDryRun|session.FlagMixedVersions)
}

func newAbortCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var hard bool
	cmd := &cobra.Command{
		Use: "abort CHANNEL [COLOUR]", Short: "Shift all traffic back to the old code at once",
		Long: `"abort CHANNEL" aborts the release of the channel: all traffic goes to the colour with the old
code until an operator runs rollback or retry. It works whether another process runs the release
or not, and it ends a running deployment. It exits 0 when the new code gets no more requests and
the release is aborted. If new code runs without a colour, it names those processes and exits 10.
In a release by hand, it drains the colour that got the new code.

"abort CHANNEL COLOUR" shifts the traffic away from a colour, without a release. In both cases
the first publish takes the share, consumer groups and jobs from the colour and waits for no
process. The colour leaves the registry when nothing is in flight on it, at the latest after
--abort-limit. With --hard it leaves at once: its in-flight requests continue on the other
colour.`,
		Example: `bluegreen abort checkout --note "payments fail"
bluegreen abort checkout blue --hard`,
		Args: usage.RequireFirstArg("CHANNEL", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				if hard {
					return exit.Usagef("abort: --hard needs a colour")
				}
				return abortRelease(cmd.Context(), client, args[0])
			}
			color, err := input.ParseColor(args[1])
			if err != nil {
				return err
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, conn *connect.Connection) error {
				cert, err := s.Abort(cmd.Context(), args[0], color, hard)
				if err != nil {
					return err
				}
				reportJobRuns(cmd.Context(), client, s, conn, args[0])
				return g.Out.PrintCertificate(cert)
			})
		},
	}
	cmd.Flags().BoolVar(&hard, "hard", false, "remove the colour from the registry at once")
	return client.Bind(cmd, session.PublishFlags|session.FlagDryRun|session.CertifyFlags|session.FlagMixedVersions|session.FlagAbortLimit)
}

func newOverrideCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	reason := ""
	cmd := &cobra.Command{
		Use: "override CHANNEL GATE", Short: "Skip a gate for the current step of a release",
		Long: `This command skips one gate of the plan for the current step only. The log of the release keeps
the author and the reason. If the gate has already stopped the step, repeat the step with
"bluegreen retry CHANNEL".`,
		Example: `bluegreen override checkout headroom --reason "capacity was added"`,
		Args:    usage.ExactArgs("CHANNEL", "GATE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			reason = cmp.Or(reason, g.Note)
			if reason == "" {
				return exit.Usagef("%s: --reason is missing", cmd.CommandPath())
			}
			return withReleaseRunner(cmd.Context(), client, func(r *release.Runner) error {
				rec, err := r.Override(cmd.Context(), args[0], args[1], reason)
				if err != nil {
					return err
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(rec)
				}
				g.Out.Printf("%s: release %s is %s; gate %s is skipped in this step\n", args[0], rec.Release(), rec.State.Status, args[1])
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "reason for the override, stored in the log of the release")
	return client.Bind(cmd, session.WriteFlags|session.FlagDryRun)
}

// sendOperatorInput gives an operator's input to a release. The process that runs the release acts on it. If
// there is no such process, the error contains the command that starts one.
func sendOperatorInput(ctx context.Context, client *session.Client, channel string, in record.Input) error {
	return withReleaseRunner(ctx, client, func(r *release.Runner) error {
		rec, err := r.Submit(ctx, channel, in, client.Note)
		if err != nil {
			return err
		}
		if in == record.Continue && !client.Out.IsStructured() {
			printLastInput(client.Out, rec)
		}
		if err := printReleaseState(client.Out, rec); err != nil || client.IsDryRun {
			return err
		}
		client.Activity.Set("waiting for the process that runs the release", 0)
		err = r.AwaitTaken(ctx, rec)
		if _, ok := errors.AsType[*release.UnattendedError](err); ok {
			fmt.Fprintln(client.Out.Stderr, status.Line(err))
			return exit.ErrorForRelease(rec, err)
		}
		return err
	})
}

// printLastInput prints the event of the last change. The release may have moved on since the operator has read its state.
func printLastInput(out *printer.Printer, rec *record.Record) {
	for _, e := range timeline.Of(rec, timeline.Input{}).Events {
		if e.Revision == rec.Revision && e.Actor == timeline.Person {
			out.Printf("%s  %s  %s\n", message.Stamp(e.At), status.OneLine(e.By.String()), status.OneLine(e.String()))
		}
	}
}

// abortRelease aborts the channel's release, with or without a plan or another process that runs it.
func abortRelease(ctx context.Context, client *session.Client, channel string) error {
	aborter := newRunner(client)
	return aborter.withReleaseRunner(ctx, func(s *store.Store, r *release.Runner) error {
		rec, manual, err := readRelease(ctx, s, channel)
		switch {
		case err != nil:
		case manual != nil:
			defer reportJobRuns(ctx, client, s, aborter.conn, channel)
			return abortByHand(ctx, client.Out, r, manual)
		case client.IsDryRun:
			rec, err = r.Submit(ctx, channel, record.Abort, client.Note)
		default:
			client.Activity.Set("aborting the release", 0)
			aborter.events.lastSkippedRevision = rec.Revision
			defer reportJobRuns(ctx, client, s, aborter.conn, channel)
			rec, err = r.Abort(ctx, channel, client.Note)
		}
		if err != nil {
			return err
		}
		return cmp.Or(printReleaseState(client.Out, rec), checkAllStopped(rec))
	})
}

// checkAllStopped returns an error if an abort or a rollback has ended while new code still works. The state of the
// release names that code.
func checkAllStopped(rec *record.Record) error {
	if rec.Facts.Unstopped == "" || rec.State.Status != record.Aborted && rec.State.Status != record.GivenUp {
		return nil
	}
	return exit.ErrorForUnstoppedCode(rec)
}

// printReleaseState prints the state of a release after an operator's input.
func printReleaseState(out *printer.Printer, rec *record.Record) error {
	if out.IsStructured() {
		return out.Encode(rec)
	}
	t := timeline.Of(rec, timeline.Input{})
	out.Printf("%s: release %s is %s\n", rec.Channel, rec.Release(), t.State)
	printer.WriteFact(out.Stdout, "warning", rec.RemainingWorkText())
	next, _ := t.Advice(rec.Channel)
	printer.WriteFact(out.Stdout, "next", next)
	if !t.LastChance.IsZero() {
		out.Printf("%s\n", t.LastChance)
	}
	return nil
}

// withReleaseRunner connects to Nacos, calls f, and disconnects. It is for commands that do not run the
// steps of a release.
func withReleaseRunner(ctx context.Context, client *session.Client, f func(*release.Runner) error) error {
	r := newRunner(client)
	return r.withReleaseRunner(ctx, func(_ *store.Store, releases *release.Runner) error { return f(releases) })
}
