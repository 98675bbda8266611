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

// minWaitDelay is the time to wait for a command after it was killed, or after it has ended while a child
// process keeps its output open.
const minWaitDelay = time.Second

// Command is one execution of a command line.
type Command struct {
	Line  string
	Env   []string // added to the environment of this process, as "NAME=value"
	Stdin []byte
	// Stdout and Diag receive the standard output and the standard error output; nil discards one. If
	// both are the same writer, only one goroutine writes to it at a time.
	Stdout, Stderr io.Writer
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
	release, err := setUpProcessGroup(cmd, c.Grace)
	if err != nil {
		return fmt.Errorf("%q: %w", c.Line, err)
	}
	defer release()
	cmd.Env = append(os.Environ(), c.Env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(c.Stdin), c.Stdout, c.Stderr
	cmd.WaitDelay = max(minWaitDelay, c.Grace)
	cmd.Cancel = func() error { return signalProcessGroup(cmd, c.Grace > 0) }
	err = cmd.Run()
	if ctx.Err() != nil {
		if cmd.Process != nil {
			killProcessGroup(cmd)
		}
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("%q: %w", c.Line, err)
	}
	return nil
}

// maxTailBytes is the number of bytes of a command's output that an error quotes.
const maxTailBytes = 400

// Output runs the command and returns the end of both outputs, which usually contains the reason
// for a failure.
func (c Command) Output(ctx context.Context) (string, error) {
	var b TailBuffer
	c.Stdout, c.Stderr = &b, &b
	err := c.Run(ctx)
	return b.String(), err
}

// TailBuffer keeps the last bytes that were written to it.
type TailBuffer struct{ lastBytes []byte }

// Write implements [io.Writer].
func (t *TailBuffer) Write(p []byte) (int, error) {
	t.lastBytes = append(t.lastBytes, p[max(0, len(p)-maxTailBytes):]...)
	t.lastBytes = t.lastBytes[max(0, len(t.lastBytes)-maxTailBytes):]
	return len(p), nil
}

// String returns the stored text, without surrounding space and invalid runes.
func (t *TailBuffer) String() string {
	return strings.TrimSpace(strings.ToValidUTF8(string(t.lastBytes), ""))
}
