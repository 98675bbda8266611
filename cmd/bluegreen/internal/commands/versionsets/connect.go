package versionsets

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/sdk/line"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// commonFlags contains the flags of all commands about lines of version sets.
type commonFlags struct {
	unitRecordsGroup string
	timeout          time.Duration
}

// addTimeoutFlag adds the flags to a command.
func (f *commonFlags) addTimeoutFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().DurationVar(&f.timeout, "timeout", 2*time.Minute, "how long to wait until all processes follow the change")
	return cmd
}

// addNotesGroupFlag adds the flag for commands that need the units of each process.
func (f *commonFlags) addNotesGroupFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringVar(&f.unitRecordsGroup, "notes-group", "", "Nacos group in which processes record their running units of work (default: the group of the rules)")
	return cmd
}

// withVersionSets connects to Nacos, calls f, and disconnects.
func withVersionSets(ctx context.Context, client *session.Client, flags *commonFlags, f func(l *versionset.Lines) error) error {
	return client.WithStore(ctx, func(s *store.Store, _ *connect.Connection) error {
		opts := []versionset.Option{versionset.WithTimeout(flags.timeout), versionset.WithObserver(client.LogEvent)}
		if client.IsDryRun {
			opts = append(opts, versionset.WithoutWaiting())
		}
		var closeNotes func(context.Context) error
		if flags.unitRecordsGroup != "" {
			notes, err := openUnitRecords(client, flags.unitRecordsGroup)
			if err != nil {
				return err
			}
			closeNotes = notes.Close
			opts = append(opts, versionset.WithNotes(dryRunUnitRecords{notes, client.IsDryRun}))
		}
		err := errors.Join(f(versionset.New(s, opts...)), connect.Close(closeNotes))
		if r := (&versionset.RefusedError{}); errors.As(err, &r) {
			return exit.AsRefusedError(err)
		}
		return err
	})
}

// openUnitRecords connects to the group in which processes record their units.
func openUnitRecords(client *session.Client, group string) (*nacos.Nacos, error) {
	target, err := client.Nacos.Target()
	if err != nil {
		return nil, err
	}
	target.Nacos.Group = group
	return connect.OpenNacos(target.Nacos)
}

// dryRunUnitRecords omits all writes in a dry run.
type dryRunUnitRecords struct {
	line.Notes

	isDryRun bool
}

// Publish implements [line.Notes].
func (n dryRunUnitRecords) Publish(ctx context.Context, dataID, content, old string) error {
	if n.isDryRun {
		return nil
	}
	return n.Notes.Publish(ctx, dataID, content, old)
}
