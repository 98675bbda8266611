package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Streams contains the outputs of a command: results go to Out, progress and errors to Err.
type Streams struct {
	Out, Err io.Writer
	// Terminal returns the size of the terminal that Out writes to, or 0 if the size is unknown. It
	// is nil if Out is not a terminal.
	Terminal func() (columns, rows int)
	// Connect replaces the connection to Nacos, for tests.
	Connect func(ctx context.Context, t Target) (*Connection, error)
}

// usageError reports an invalid command line.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// Run executes one command line and returns its exit code.
func Run(ctx context.Context, streams Streams, args []string) int {
	a := &app{streams: streams}
	cmd := newCommand(a)
	cmd.SetArgs(args)
	err := cmd.ExecuteContext(ctx)
	if err == nil {
		return exitOK
	}
	code := exitCode(err)
	if a.machine() {
		failure := struct {
			Error string       `json:"error"`
			Exit  int          `json:"exit"`
			Holds []store.Hold `json:"holds,omitempty"`
		}{err.Error(), code, nil}
		if w, ok := errors.AsType[*store.WaitError](err); ok {
			failure.Holds = w.Holds
		}
		if n, ok := errors.AsType[*store.NotDrainedError](err); ok {
			failure.Holds = n.Holds
		}
		if !wroteResult(code) {
			_ = a.value(failure)
		}
		return code
	}
	writeError(streams.Err, err, code)
	if code == exitUsage {
		fmt.Fprintln(streams.Err, "see bluegreen --help")
	}
	return code
}

// NewCommand returns the root command, for programs that embed it.
func NewCommand(streams Streams) *cobra.Command { return newCommand(&app{streams: streams}) }

// app is the state that the commands of one run share.
type app struct {
	streams   Streams
	target    targetFlags
	output    string
	by        string
	note      string
	waits     waitFlags
	hooks     hookFlags
	dryRun    bool
	outputs   *outputs
	pulse     *pulse
	steps     *stepLog            // progress of a release, one line for each step; nil: all events
	failsFast bool                // see [run.WithFailFast]
	channel   string              // the command's channel; "": none, or several
	named     map[string][]string // services in the values of flags, by flag
	// progressEvery is the time between two messages of a wait that continues; 0: only messages
	// about changes.
	progressEvery time.Duration
}

func newCommand(a *app) *cobra.Command {
	a.outputs = &outputs{terminal: a.streams.Out, size: a.streams.Terminal}
	a.streams.Out, a.streams.Err = stream{a.outputs, a.streams.Out}, stream{a.outputs, a.streams.Err}
	root := &cobra.Command{
		Use: "bluegreen", Short: "Move blue-green releases", Long: longHelp,
		SilenceErrors: true, SilenceUsage: true,
		Args: only,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			a.remember(cmd, args)
			return oneOf("-o", a.output, forms)
		},
	}
	root.SetOut(a.streams.Out)
	root.SetErr(a.streams.Err)
	root.SetFlagErrorFunc(flagError)
	flags := root.PersistentFlags()
	a.target.flags(flags)
	a.hooks.flags(root)
	flags.StringVarP(&a.output, "output", "o", formText, "text, json or yaml")
	flags.StringVar(&a.by, "by", env("BLUE_GREEN_AUTHOR", store.DefaultAuthor()), "author of a change, for documents and history")
	flags.StringVar(&a.note, "note", "", "reason for a change, for documents and history")
	a.addCommands(root)
	a.dryRunFlags(root)
	a.complete(root)
	completeFlags(root)
	typedFlags(root)
	return root
}

// env returns the value of an environment variable, or a default if it is empty.
func env(name, otherwise string) string { return cmp.Or(value.Getenv(name), otherwise) }

// args returns a check that requires the named arguments. Its error names the first missing one.
func args(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, got []string) error {
		switch {
		case len(got) < len(names):
			return usagef("%s: %s is missing", cmd.CommandPath(), names[len(got)])
		case len(got) > len(names):
			return usagef("%s: %q is too much", cmd.CommandPath(), got[len(names)])
		}
		return nil
	}
}

// oneOr returns a check that requires the named argument and allows others, up to most in total.
func oneOr(name string, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, got []string) error {
		if len(got) == 0 {
			return usagef("%s: %s is missing", cmd.CommandPath(), name)
		}
		return upTo(most)(cmd, got)
	}
}

// upTo returns a check that allows up to n arguments.
func upTo(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, got []string) error {
		if len(got) > n {
			return usagef("%s: %q is too much", cmd.CommandPath(), got[n])
		}
		return nil
	}
}

func parseColor(text string) (sdk.Color, error) {
	word, err := value.Word(text, "a colour", sdk.Blue.String(), sdk.Green.String())
	if err != nil {
		return sdk.Neutral, usageError{err}
	}
	return sdk.ParseColor(word)
}

// printf writes to the results.
func (a *app) printf(format string, args ...any) { fmt.Fprintf(a.streams.Out, format, args...) }

// progress writes an event to Err.
func (a *app) progress(e store.Event) {
	if a.steps == nil || notable(e) {
		fmt.Fprintln(a.streams.Err, e)
	}
	a.pulse.event(e)
}

// withStore connects to Nacos, calls f with a store, and disconnects.
func (a *app) withStore(ctx context.Context, f func(s *store.Store, c *Connection) error) error {
	opts, err := a.waits.options(ctx, a.hooks.limit, a.streams.Err)
	if err != nil {
		return err
	}
	connect := a.streams.Connect
	if connect == nil {
		connect = Connect
	}
	target, err := a.target.resolve()
	if err != nil {
		return err
	}
	if a.progressEvery == 0 { // otherwise the store reports its waits
		a.pulse = a.startPulse("asking Nacos at " + cmp.Or(target.Nacos.Address, target.Nacos.Endpoint))
		defer a.pulse.stop()
	}
	c, err := connect(ctx, target)
	if err != nil {
		return err
	}
	if c.Registry != nil {
		opts = append(opts, store.WithRegistry(c.Registry))
	}
	do := f
	f = func(s *store.Store, c *Connection) error {
		if err := a.checkNamed(ctx, s); err != nil {
			return err
		}
		return view.ExplainMissing(ctx, s, a.channel, do(s, c))
	}
	if a.dryRun {
		return errors.Join(a.rehearse(c, opts, f), c.close())
	}
	opts = append(opts, store.WithAuthor(a.by), store.WithNote(a.note), store.WithObserver(a.progress), store.WithProgress(a.progressEvery))
	opts = append(append(opts, a.hooks.option(a.streams.Err)...), plainConsumersOption()...)
	s := store.New(c.Backend, opts...)
	a.hooks.store = s
	return errors.Join(a.hooks.result(ctx, s, f(s, c)), c.close())
}
