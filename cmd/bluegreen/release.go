package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// move runs an operation that returns a document, and prints it. If a wait has failed, it prints the
// document as text next to the error: the operation may be published already.
func (a *app) move(ctx context.Context, f func(s *store.Store) (store.Doc, error)) error {
	return a.withStore(ctx, func(s *store.Store, _ *Connection) error {
		doc, err := f(s)
		if _, isHeld := errors.AsType[*store.WaitError](err); err != nil && (!isHeld || doc.Channel == nil || a.machine()) {
			return err
		}
		if a.machine() {
			return a.value(doc.Channel)
		}
		a.printf("%s\n", channelLine(doc.Channel))
		return err
	})
}

// drain runs an operation that returns a certificate, and prints it.
func (a *app) drain(ctx context.Context, f func(s *store.Store) (*store.Certificate, error)) error {
	return a.withStore(ctx, func(s *store.Store, _ *Connection) error {
		cert, err := f(s)
		if err != nil {
			return err
		}
		return a.showCertificate(cert)
	})
}

func (a *app) activateCommand() *cobra.Command {
	var release sdk.Release
	var stable string
	cmd := &cobra.Command{
		Use: "activate CHANNEL", Short: "Begin a release: from now on each request stays on one colour",
		Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if stable != "" {
				color, err := parseColor(stable)
				if err != nil {
					return err
				}
				release.Stable = color
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return s.Activate(cmd.Context(), args[0], release)
			})
		},
	}
	cmd.Flags().StringVar(&release.ID, "release", "", "name of the release")
	cmd.Flags().StringVar(&stable, "stable", "", "colour that keeps the old code until the end")
	return a.waits.add(cmd)
}

func (a *app) openCommand() *cobra.Command {
	return a.waits.add(&cobra.Command{
		Use: "open CHANNEL COLOUR", Short: "Register the instances of a colour again, still without traffic",
		Args: args("CHANNEL", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := parseColor(args[1])
			if err != nil {
				return err
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Open(cmd.Context(), args[0], color) })
		},
	})
}

func (a *app) shareCommand() *cobra.Command {
	return a.waits.add(&cobra.Command{
		Use: "share CHANNEL blue=N green=M", Short: "Split new requests between the colours",
		Args: func(cmd *cobra.Command, got []string) error {
			if len(got) == 0 {
				return usagef("%s: CHANNEL is missing", cmd.CommandPath())
			}
			_, err := parseShare(got[1:])
			return err
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			share, err := parseShare(args[1:])
			if err != nil {
				return err
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Share(cmd.Context(), args[0], share) })
		},
	})
}

func (a *app) promoteCommand() *cobra.Command {
	return a.waits.add(&cobra.Command{
		Use: "promote CHANNEL [COLOUR]", Short: "Continue a waiting release; with a colour: give it all consumer groups and jobs",
		Args: oneOr("CHANNEL", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return a.sendInput(cmd.Context(), args[0], run.Continue)
			}
			color, err := parseColor(args[1])
			if err != nil {
				return err
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) {
				return s.Promote(cmd.Context(), args[0], color)
			})
		},
	})
}

func (a *app) closeCommand() *cobra.Command {
	return a.waits.add(&cobra.Command{
		Use: "close CHANNEL COLOUR", Short: "Drain a colour and certify it",
		Long: `Close drains a colour. It ends new requests, moves consumer groups and jobs to the other
colour, waits until nothing is in flight, and removes the instances from the registry. After
each step it waits for all processes. It prints the certificate; you can then restart the
processes of the colour.`,
		Args: args("CHANNEL", "COLOUR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			color, err := parseColor(args[1])
			if err != nil {
				return err
			}
			return a.drain(cmd.Context(), func(s *store.Store) (*store.Certificate, error) {
				a.warnUneven(cmd.Context(), s, args[0])
				return s.Close(cmd.Context(), args[0], color)
			})
		},
	})
}

func (a *app) abortCommand() *cobra.Command {
	var hard bool
	cmd := &cobra.Command{
		Use: "abort CHANNEL [COLOUR]", Short: "Shift all traffic back to the old code at once",
		Long: `Abort CHANNEL aborts the release of the channel: all traffic goes to the colour with the old
code until an operator runs retry or give-up. It works whether another process runs the
release or not, and it ends a running deployment. It exits 0 when the new code gets no more
requests and the release is aborted.

Abort CHANNEL COLOUR shifts the traffic away from a colour, without a release. In both cases
the first publish takes the share, consumer groups and jobs from the colour and waits for no
process. The colour leaves the registry when nothing is in flight on it, at the latest after
--abort-limit. With --hard it leaves at once: its in-flight requests continue on the other
colour.`,
		Args: oneOr("CHANNEL", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				if hard {
					return usagef("abort: --hard needs a colour")
				}
				return a.abortRelease(cmd.Context(), args[0])
			}
			color, err := parseColor(args[1])
			if err != nil {
				return err
			}
			return a.drain(cmd.Context(), func(s *store.Store) (*store.Certificate, error) {
				return s.Abort(cmd.Context(), args[0], color, hard)
			})
		},
	}
	cmd.Flags().BoolVar(&hard, "hard", false, "remove the colour from the registry at once")
	return a.waits.add(cmd)
}

func (a *app) finishCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "finish CHANNEL", Short: "End a release: traffic is split evenly and requests no longer stay on a colour",
		Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Finish(cmd.Context(), args[0]) })
		},
	}
	return a.waits.add(cmd)
}

func (a *app) undoCommand() *cobra.Command {
	var revision int64
	cmd := &cobra.Command{
		Use: "undo CHANNEL", Short: "Publish the rules of an earlier revision again",
		Long: `Undo publishes the shares, entry rules, key and whenEmpty of an earlier revision as a new
revision; in a channel without a release the services, too. It is refused if the change
needs more than one publish: if a colour would join or leave, or if a release would begin or
end. "bluegreen history CHANNEL" lists the revisions.`,
		Args: args("CHANNEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if revision < 0 {
				return usagef("--to-revision %d: want a revision of the history", revision)
			}
			return a.move(cmd.Context(), func(s *store.Store) (store.Doc, error) { return s.Undo(cmd.Context(), args[0], revision) })
		},
	}
	cmd.Flags().Int64Var(&revision, "to-revision", 0, "revision to restore; 0: the last one with other rules")
	return a.waits.add(cmd)
}
