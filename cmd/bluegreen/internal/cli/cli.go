// Package cli assembles the groups of commands into the command bluegreen, and runs it.
package cli

import (
	"context"
	"errors"
	"io"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/system/outqueue"
)

// Environment contains what a run needs from its process.
type Environment struct {
	// Results go to Out, progress and errors to Err.
	Out, Err io.Writer
	// TerminalSize returns the size of the terminal that Out writes to, or 0 if the size is unknown. It
	// is nil if Out is not a terminal.
	TerminalSize func() (columns, rows int)
	// Terminal has the answers of an operator. It is nil if the command cannot ask.
	Terminal io.Reader
	// Commands replaces the commands that this host was given, for tests.
	Commands *given.Set
	// Connect replaces the connection to Nacos, for tests.
	Connect connect.Opener
	// OnQueue is called with the replacement of Err when a command begins to queue its output. It may be nil.
	OnQueue func(stderr io.Writer)
}

// Main runs the command line of the process until it ends or is interrupted. It returns the exit code.
func Main() int {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	env := Environment{Out: os.Stdout, Err: os.Stderr, TerminalSize: printer.DetectTerminal(os.Stdout)}
	if printer.IsForegroundTerminal(os.Stdin) && printer.IsForegroundTerminal(os.Stderr) {
		env.Terminal = os.Stdin
	}
	env.OnQueue = func(stderr io.Writer) {
		outqueue.SurviveBrokenPipe()
		log.SetOutput(stderr) // also that of the default logger of slog
	}
	return Run(ctx, env, os.Args[1:])
}

// Run executes one command line and returns its exit code.
func Run(ctx context.Context, env Environment, args []string) int {
	out := printer.New(env.Out, env.Err, env.TerminalSize)
	if env.Connect == nil {
		env.Connect = connect.Open
	}
	if env.Commands == nil {
		env.Commands = given.OnHost()
	}
	root := newRoot(out, env)
	root.SetArgs(args)
	err := root.ExecuteContext(ctx)
	if err != nil {
		printError(out, err)
	}
	out.Flush(ctx)
	return exit.Code(err)
}

func printError(out *printer.Printer, err error) {
	failure := struct {
		Error    string          `json:"error"`
		Exit     int             `json:"exit"`
		Blockers []fleet.Blocker `json:"holds,omitempty"`
	}{Error: err.Error(), Exit: exit.Code(err)}
	if w, ok := errors.AsType[*store.WaitError](err); ok {
		failure.Blockers = w.Holds
	}
	if n, ok := errors.AsType[*store.NotDrainedError](err); ok {
		failure.Blockers = n.Holds
	}
	switch {
	case !out.IsStructured():
		out.Logf("%s", exit.Message(err))
	case !exit.HasPrintedResult(failure.Exit):
		_ = out.Encode(failure) // the exit code reports the failure anyway
	}
}
