// Package migration connects the commands mq and lane to RocketMQ, where both create and delete
// consumer groups.
package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
)

// Flags contains the flags of commands that change consumer groups.
type Flags struct {
	Brokers connect.BrokerFlags
	// Timeout and Settle replace the defaults of package handover, if Timeout is above 0.
	Timeout, MaxSendDelay time.Duration
	// DiscardsBacklog selects [handover.WithDiscardedBacklog].
	DiscardsBacklog bool
	// IsBrief leaves out the revisions of the migration history. Waits appear only as the activity of the command.
	IsBrief bool

	removedBrokers    []string
	ignoreDeadLetters bool
}

// AddBrokerFlags adds the flags for the brokers.
func (f *Flags) AddBrokerFlags(flags *pflag.FlagSet) {
	f.Brokers.Define(flags)
	flags.StringSliceVar(&f.removedBrokers, "gone-broker", nil, "names of brokers that were permanently removed; do not wait for their messages")
}

// AddTimeoutFlag adds --timeout.
func (f *Flags) AddTimeoutFlag(flags *pflag.FlagSet) {
	flags.DurationVar(&f.Timeout, "timeout", 2*time.Minute, "time limit of each wait")
}

// AddDeadLettersFlag adds the flag of commands that delete consumer groups.
func (f *Flags) AddDeadLettersFlag(flags *pflag.FlagSet) {
	flags.BoolVar(&f.ignoreDeadLetters, "ignore-dead-letters", false, "delete consumer groups even if they have dead letters")
}

// WithBrokers connects to the brokers, calls do, and disconnects. Its errors select the exit code.
func WithBrokers(client *session.Client, s *store.Store, conn *connect.Connection, f *Flags, do func(*handover.Handover) error) error {
	var opts []handover.Option
	if f.Timeout > 0 {
		opts = append(opts, handover.WithTimeout(f.Timeout), handover.WithSettle(f.MaxSendDelay))
	}
	return withBrokers(client, s, conn, f, do, opts)
}

// SyncLaneGroups creates the consumer groups that the lanes need now. For the lanes in ending, which are
// closed, it waits until their groups are empty and deletes them. If no process consumes messages,
// it sends no requests to the brokers.
func SyncLaneGroups(ctx context.Context, client *session.Client, s *store.Store, conn *connect.Connection, f *Flags, ending ...string) error {
	return withBrokers(client, s, conn, f, func(h *handover.Handover) error {
		err := h.Lanes(ctx)
		for _, lane := range ending {
			if err == nil {
				err = h.EndLane(ctx, lane)
			}
		}
		return err
	}, []handover.Option{handover.WithTimeout(f.Timeout), handover.WithSettle(cmp.Or(f.MaxSendDelay, handover.DefaultSettle))})
}

func withBrokers(client *session.Client, s *store.Store, conn *connect.Connection, f *Flags, do func(*handover.Handover) error, opts []handover.Option) error {
	open := conn.OpenBrokers
	if open == nil {
		open = f.Brokers.Open
	}
	servers, err := f.Brokers.Addresses()
	if err != nil {
		return err
	}
	client.Activity.Set("waiting for RocketMQ at "+strings.Join(servers, ","), 0)
	broker, disconnect, err := open(servers, f.Brokers.Credentials())
	if err != nil {
		return exit.AsUsageError(err)
	}
	defer disconnect()
	opts = append(opts, handover.WithObserver(newEventLogger(client, f.IsBrief)), handover.WithGoneBrokers(f.removedBrokers...))
	if f.ignoreDeadLetters {
		opts = append(opts, handover.WithoutDeadLetterCheck())
	}
	if f.DiscardsBacklog {
		opts = append(opts, handover.WithDiscardedBacklog())
	}
	if client.IsDryRun {
		broker, opts = newReadOnlyBroker(broker), append(opts, handover.WithoutWaiting())
	}
	return WithExitCode(do(handover.New(s, broker, opts...)))
}

// newEventLogger returns a function that prints the progress of a step. It prints each line only once.
func newEventLogger(client *session.Client, isBrief bool) func(handover.Event) {
	logged := map[string]bool{}
	return func(e handover.Event) {
		switch e := e.(type) {
		case handover.Published:
			if !isBrief {
				fmt.Fprintln(client.Out.Stderr, e)
			}
		case handover.Kept:
			fmt.Fprintln(client.Out.Stderr, e)
		case handover.Waiting:
			lines := []string{"waiting for " + e.What}
			if e.Err != nil {
				lines = append(lines, "  "+status.Line(e.Err))
			}
			for _, h := range e.Holds[:min(len(e.Holds), printer.MaxListedItems)] {
				lines = append(lines, "  "+h.String())
			}
			client.Activity.Set(e.String(), 0)
			for _, l := range lines {
				if !isBrief && !logged[l] {
					logged[l] = true
					fmt.Fprintln(client.Out.Stderr, l)
				}
			}
		}
	}
}

// WithExitCode converts the errors of package handover to errors that have their own exit codes: a
// wait that was given up, and a step that is not possible.
func WithExitCode(err error) error {
	if held, ok := errors.AsType[*handover.HeldError](err); ok {
		w := &store.WaitError{What: message.Text(held.What), After: held.After, Cause: held.Cause}
		for _, h := range held.Holds {
			w.Holds = append(w.Holds, fleet.Blocker{Kind: fleet.KindBehind, Service: h.Service, Host: h.Host, Boot: h.Process, Detail: message.Text(strings.TrimPrefix(h.String(), h.Service+": "))})
		}
		return exit.NewBlockedError(held.Error(), w)
	}
	if errors.Is(err, handover.ErrTarget) || errors.Is(err, handover.ErrNotPrepared) || errors.Is(err, handover.ErrDeadLetters) {
		return exit.AsRefusedError(err)
	}
	return err
}
