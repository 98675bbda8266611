// Package shell runs the command lines that users write in plans and flags.
package shell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// minWaitDelay is the time to wait for a command after it was killed, or after it has ended while a child
// process keeps its output open.
const minWaitDelay = time.Second

// Command is one execution of a command line.
type Command struct {
	Line  string
	Env   []string // added to the environment of this process, as "NAME=value"
	Stdin []byte
	// Stdout and Stderr receive the standard output and the standard error output; nil discards one. If
	// both are the same writer, only one goroutine writes to it at a time.
	Stdout, Stderr io.Writer
	// Grace is the time that the processes of the command have to end after ctx is done. Then they
	// are killed. 0 kills them at once.
	Grace time.Duration
}

// Run runs the command with sh and waits until it ends. When ctx is done, Run ends the command with
// all processes that it has started, and then returns the cause of the context. On Unix, they also
// end if this process dies. If the command ends by itself, processes that it has started may
// continue to run; their further output is discarded.
func (c Command) Run(ctx context.Context) error {
	if err := c.run(ctx); err != nil {
		return fmt.Errorf("%.*q: %w", maxQuotedRunes, c.hideSecrets(ctx, c.Line), err)
	}
	return nil
}

// maxQuotedRunes limits the command line in an error, so that a shortened error still has the cause.
const maxQuotedRunes = 160

func (c Command) run(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "sh", "-c", c.Line)
	release, err := setUpProcessGroup(cmd, c.Grace)
	if err != nil {
		return err
	}
	defer release()
	cmd.Env = append(os.Environ(), c.Env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(c.Stdin), c.Stdout, c.Stderr
	finishOutput, err := pipeOutput(cmd)
	if err != nil {
		return err
	}
	var graceEnd time.Time
	cmd.WaitDelay = max(minWaitDelay, c.Grace)
	cmd.Cancel = func() error {
		graceEnd = time.Now().Add(c.Grace)
		return signalProcessGroup(cmd, c.Grace > 0)
	}
	if err = cmd.Run(); errors.Is(err, exec.ErrWaitDelay) { // the command has succeeded, and a child still runs
		err = nil
	}
	outputErr := finishOutput(max(minWaitDelay, time.Until(graceEnd)))
	if ctx.Err() != nil {
		if cmd.Process != nil {
			killProcessGroup(cmd)
		}
		return context.Cause(ctx)
	}
	if err != nil {
		return c.explainFailure(err)
	}
	return outputErr
}

// maxTailBytes is the number of bytes of a command's output that an error quotes.
const maxTailBytes = 400

// maxSearchedBytes is how much of the output is searched for secrets, which may begin before the quoted part.
const maxSearchedBytes = 32 << 10

// Output runs the command and returns the end of both outputs, which usually contains the reason
// for a failure. The result has no secrets, escape codes, invalid runes or surrounding space.
func (c Command) Output(ctx context.Context) (string, error) {
	var b tailBuffer
	c.Stdout, c.Stderr = &b, &b
	err := c.Run(ctx)
	text := c.hideSecrets(ctx, strings.ToValidUTF8(string(b.lastBytes), ""))
	return strings.TrimSpace(strings.ToValidUTF8(text[max(0, len(text)-maxTailBytes):], "")), err
}

func (c Command) hideSecrets(ctx context.Context, text string) string {
	return secret.HideWithEnv(text, append(os.Environ(), c.Env...), secret.Public(ctx)...)
}

// tailBuffer keeps the last bytes that were written to it.
type tailBuffer struct{ lastBytes []byte }

// Write implements [io.Writer].
func (t *tailBuffer) Write(p []byte) (int, error) {
	t.lastBytes = append(t.lastBytes, p[max(0, len(p)-maxSearchedBytes):]...)
	t.lastBytes = t.lastBytes[max(0, len(t.lastBytes)-maxSearchedBytes):]
	return len(p), nil
}
