package observe

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func newGetCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var watch, isVerbose bool
	cmd := &cobra.Command{
		Use: "get [CHANNEL]", Short: "Show a channel with its colours and processes, or list all channels",
		Long: `To look at a release, use "bluegreen status". This command is for the processes and rules of a channel.

It prints the release as "status" does. It adds the version of each service, what blocks a step, the
wanted and the measured traffic split, the processes of each colour, their drain certificates, and
the latest events. During a release, processes without a problem share one line; --verbose lists
them, and all steps. Without a channel, it also lists the unfinished releases and the waiting jobs.

With --watch it updates the terminal in place; other outputs get one line for each change. It
exits when the release ends, with the same exit code as "bluegreen status". Without a release it
runs until it is interrupted.`,
		Example: "bluegreen get\nbluegreen get checkout --watch",
		Args:    usage.AtMostArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0 && watch:
				return exit.Usagef("get: --watch needs a channel")
			case len(args) == 0:
				return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error { return g.Out.PrintChannels(cmd.Context(), s) })
			}
			return client.WithStore(cmd.Context(), func(s *store.Store, _ *connect.Connection) error {
				w := &channelWatcher{client: client, store: s, watcher: status.NewWatcher(s, args[0]), isVerbose: isVerbose}
				if watch {
					return w.watch(cmd.Context())
				}
				b, err := w.look(cmd.Context())
				if err != nil {
					return err
				}
				if len(b.Processes) == 0 {
					client.WarnIfNoProcess(cmd.Context(), s)
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(b)
				}
				writeBoard(g.Out.Stdout, b, isVerbose)
				return nil
			})
		},
	}
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "update after each change, until the release has ended")
	cmd.Flags().BoolVarP(&isVerbose, "verbose", "v", false, "show each service, step and process")
	return client.Bind(cmd, session.FlagPoll|session.FlagReplicas)
}

// channelWatcher shows the board of one channel repeatedly.
type channelWatcher struct {
	watcher           *status.Watcher
	store             *store.Store
	client            *session.Client
	isVerbose         bool
	sawRunningRelease bool // the watcher has seen a release that was not over
}

func (w *channelWatcher) look(ctx context.Context) (*status.Board, error) {
	b, err := w.watcher.Look(ctx)
	if err == nil {
		b.Contention = status.ReadContention(ctx, w.store, b.Channel.Name)
	}
	return b, err
}

// watch shows the channel until the release is over or ctx ends.
func (w *channelWatcher) watch(ctx context.Context) error {
	w.client.Activity.Stop() // its reports would write into the board
	show, end := w.newLogDisplay()
	switch {
	case w.client.Out.IsStructured():
		show, end = w.newStructuredDisplay()
	case w.client.Out.TerminalSize != nil:
		show, end = w.newTerminalDisplay()
	}
	defer end()
	for {
		b, err := w.look(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err := show(b, err); err != nil {
			return err
		}
		if err == nil && b.Release != nil {
			if over := b.Release.State.Over(); over && w.sawRunningRelease {
				return exit.ErrorForRelease(b.Release, nil)
			} else if !over {
				w.sawRunningRelease = true
			}
		}
		t := time.NewTimer(w.client.WaitFlags.PollInterval)
		select {
		case <-ctx.Done():
			t.Stop()
			return nil
		case <-t.C:
		}
	}
}

// displayFunc shows a board, or the error if the board could not be read.
type displayFunc func(b *status.Board, err error) error

// newStructuredDisplay returns a display that writes one value per change and stops at an error.
func (w *channelWatcher) newStructuredDisplay() (displayFunc, func()) {
	last := ""
	return func(b *status.Board, err error) error {
		if err != nil {
			return err
		}
		withoutTimes := *b
		withoutTimes.HoldLeft, withoutTimes.WaitLeft = 0, 0 // time alone is not a change
		text, err := json.Marshal(&withoutTimes)
		if err != nil || string(text) == last {
			return err
		}
		last = string(text)
		return w.client.Out.Encode(b)
	}, func() {}
}

// newLogDisplay returns a display that writes one line per change, with the time.
func (w *channelWatcher) newLogDisplay() (displayFunc, func()) {
	last := ""
	return func(b *status.Board, err error) error {
		text := ""
		if err != nil {
			text = "error: " + err.Error() // the error may be temporary
		} else {
			text = summarizeBoard(b)
		}
		if text != last {
			w.client.Out.Printf("%s  %s\n", message.Stamp(time.Now()), text)
			last = text
		}
		return nil
	}, func() {}
}

// Escape sequences for terminals.
const (
	hideCursor  = "\x1b[?25l"
	showCursor  = "\x1b[?25h"
	clearScreen = "\x1b[H\x1b[2J"
)

// newTerminalDisplay returns a display that draws the board in place.
func (w *channelWatcher) newTerminalDisplay() (displayFunc, func()) {
	last := ""
	w.client.Out.Printf("%s%s", hideCursor, clearScreen)
	return func(b *status.Board, err error) error {
		var text bytes.Buffer
		if err != nil {
			fmt.Fprintln(&text, "error:", err)
		} else {
			writeBoard(&text, b, w.isVerbose)
		}
		columns, rows := w.client.Out.TerminalSize()
		drawn := printer.FitToTerminal(text.String(), columns, rows)
		if drawn != last {
			w.client.Out.Printf("\x1b[H%s%s", drawn, printer.ClearToScreenEnd)
			last = drawn
		}
		return nil
	}, func() { w.client.Out.Printf("%s", showCursor) }
}
