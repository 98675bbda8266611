// Package shell runs the command lines that users write in plans and flags.
package shell

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// grace is the time to wait for a command after it was killed, or after it has ended while a child
// process keeps its output open.
const grace = time.Second

// Command is one execution of a command line.
type Command struct {
	Line  string
	Env   []string // added to the environment of this process, as "NAME=value"
	Stdin []byte
	// Out and Diag receive the standard output and the standard error output; nil discards one. If
	// both are the same writer, only one goroutine writes to it at a time.
	Out, Diag io.Writer
	// Grace is the time that the processes of the command have to end after ctx is done. Then they
	// are killed. 0 kills them at once.
	Grace time.Duration
}

// Run runs the command with sh and waits until it ends. When ctx is done, Run ends the command with
// all processes that it has started, and then returns the cause of the context. On Unix, they also
// end if this process dies. If the command ends by itself, processes that it has started may
// continue to run.
func (c Command) Run(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "sh", "-c", c.Line)
	release, err := inGroup(cmd, c.Grace)
	if err != nil {
		return fmt.Errorf("%q: %w", c.Line, err)
	}
	defer release()
	cmd.Env = append(os.Environ(), c.Env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(c.Stdin), c.Out, c.Diag
	cmd.WaitDelay = max(grace, c.Grace)
	cmd.Cancel = func() error { return endGroup(cmd, c.Grace > 0) }
	err = cmd.Run()
	if ctx.Err() != nil {
		if cmd.Process != nil {
			killGroup(cmd)
		}
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("%q: %w", c.Line, err)
	}
	return nil
}

// tail is the number of bytes of a command's output that an error quotes.
const tail = 400

// Output runs the command and returns the end of both outputs, which usually contains the reason
// for a failure.
func (c Command) Output(ctx context.Context) (string, error) {
	var b Tail
	c.Out, c.Diag = &b, &b
	err := c.Run(ctx)
	return b.String(), err
}

// Tail keeps the last bytes that were written to it.
type Tail struct{ end []byte }

// Write implements [io.Writer].
func (t *Tail) Write(p []byte) (int, error) {
	t.end = append(t.end, p[max(0, len(p)-tail):]...)
	t.end = t.end[max(0, len(t.end)-tail):]
	return len(p), nil
}

// String returns the stored text, without surrounding space and invalid runes.
func (t *Tail) String() string {
	return strings.TrimSpace(strings.ToValidUTF8(string(t.end), ""))
}
