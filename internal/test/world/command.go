package world

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// runnerCommands lists the commands that carry out a release.
var runnerCommands = []string{"apply", "run", "rollback"}

// command is one run of the real command.
type command struct {
	name     string
	link     *link
	ctx      context.Context // ends with the command
	exit     context.CancelFunc
	signal   context.CancelFunc // asks the command to end
	exitCode chan int

	startedAt             time.Time
	isSignalled, isKilled atomic.Bool
	isLate                atomic.Bool // it was killed because it had not ended after a signal
}

// commandKey is the key of the command in the context of its HTTP requests.
type commandKey struct{}

// cancel sends a signal to a command, and kills it after the grace period. Only the first call has an effect.
func (c *command) cancel() {
	if c.isSignalled.Swap(true) {
		return
	}
	c.signal()
	if pause.For(c.ctx, gracePeriod) {
		c.isLate.Store(true)
		c.kill()
	}
}

// wait blocks until a command has ended, and returns its exit code or [Killed].
func (c *command) wait() int {
	if <-c.ctx.Done(); c.isKilled.Load() {
		return Killed
	}
	return <-c.exitCode
}

// kill ends a command as kill -9 does.
func (c *command) kill() {
	c.isKilled.Store(true)
	c.link.kill()
	c.exit()
}

func (w *world) startCommand(args ...string) *command {
	c := &command{name: args[0], link: w.nacos.newLink(""), exitCode: make(chan int, 1), startedAt: time.Now()}
	c.ctx, c.exit = context.WithCancel(w.ctx)
	running, signal := context.WithCancel(context.WithValue(c.ctx, commandKey{}, c))
	c.signal = signal
	context.AfterFunc(c.ctx, c.link.kill)
	withLock(&w.operator.mu, func() { w.operator.commands = append(w.operator.commands, c) })
	w.logf("$ bluegreen %s", strings.Join(args, " "))
	w.tasks.Go(func() {
		defer c.exit()
		out := output{c.name + c.link.path, c.link}
		terminal := &terminal{}
		terminal.Store(&commandOutput{out, c})
		defer terminal.Store(nil)
		code := w.runCommand(running, terminal, append(args, "--nacos", c.link.address()))
		fmt.Fprintln(out, "exit code", code)
		if isUsageError := code == 2; isUsageError {
			w.judge.checkSetup(fmt.Errorf("invalid command line %q", args))
		}
		c.exitCode <- code
	})
	return c
}

// command runs a command to its end, and reports whether it has succeeded.
func (w *world) command(args ...string) bool { return <-w.startCommand(args...).exitCode == 0 }

// running returns the commands with one of the names that have not ended.
func (w *world) running(names ...string) []*command {
	w.operator.mu.Lock()
	defer w.operator.mu.Unlock()
	w.operator.commands = slices.DeleteFunc(w.operator.commands, func(c *command) bool { return c.ctx.Err() != nil })
	return slices.DeleteFunc(slices.Clone(w.operator.commands), func(c *command) bool { return !slices.Contains(names, c.name) })
}

func (w *world) writeFile(name, content string) (path string) {
	path = filepath.Join(w.dir, name)
	w.judge.checkSetup(os.WriteFile(path, []byte(content), 0o600))
	return path
}
