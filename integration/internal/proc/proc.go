// Package proc runs child processes. It keeps their output for error messages, can wait for a line
// of output, and ends the children with their parent.
package proc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// Config describes the process to start.
type Config struct {
	// Path is the program. Args are its arguments, without the name of the program.
	Path string
	Args []string
	// Dir is the working directory; "" for that of the parent.
	Dir string
	// Env is added to the environment of the parent.
	Env []string
	// Stdin, if set, is the standard input of the child.
	Stdin io.Reader
	// Output, if set, also receives every line that the child prints.
	Output io.Writer
	// Stdout, if set, receives the standard output of the child. The log then contains only the
	// standard error output.
	Stdout io.Writer
	// EnterNamespace, if set, is called on the thread that starts the child, directly before the
	// start. It returns a function that is called directly after the start. The two can change
	// properties that a child inherits from the thread, such as its network.
	EnterNamespace func() (leave func() error, err error)
}

// Process is a started child. Its methods may be called concurrently.
type Process struct {
	cmd            *exec.Cmd
	enterNamespace func() (leave func() error, err error)
	log            *Log
	done           chan struct{}
	exitErr        error // valid after done is closed
}

// Start starts the child. If the operating system supports it, the child is killed when the parent
// dies.
func Start(cfg Config) (*Process, error) {
	cmd := exec.Command(cfg.Path, cfg.Args...)
	cmd.Dir = cfg.Dir
	cmd.Env = append(login.Environ(), cfg.Env...)
	cmd.Stdin = cfg.Stdin
	p := &Process{cmd: cmd, enterNamespace: cfg.EnterNamespace, log: newLog(cfg.Output), done: make(chan struct{})}
	cmd.Stdout, cmd.Stderr = p.log, p.log
	if cfg.Stdout != nil {
		cmd.Stdout = cfg.Stdout
	}
	// Wait must return even if a descendant of the child keeps the pipes open.
	cmd.WaitDelay = 2 * time.Second
	cmd.SysProcAttr = childProcAttr()
	started := make(chan error, 1)
	go p.startAndWait(started)
	if err := <-started; err != nil {
		return nil, fmt.Errorf("proc: failed to start program %s: %w", cfg.Path, err)
	}
	return p, nil
}

// startAndWait starts the child and waits for its end on the same thread. The kernel sends the
// signal at the parent's death when the thread that started the child ends.
func (p *Process) startAndWait(started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err := p.start()
	started <- err
	if err != nil {
		return
	}
	p.exitErr = p.cmd.Wait()
	p.log.flushPartialLine()
	close(p.done)
}

// start starts the child between the two functions of Config.EnterNamespace.
func (p *Process) start() error {
	if p.enterNamespace == nil {
		return p.cmd.Start()
	}
	leave, err := p.enterNamespace()
	if err != nil {
		return err
	}
	err = p.cmd.Start()
	if back := leave(); back != nil && err == nil {
		_ = p.cmd.Process.Kill()
		_ = p.cmd.Wait()
		return back
	}
	return err
}

// PID returns the process ID of the child.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed when the child has ended and its output has been read.
func (p *Process) Done() <-chan struct{} { return p.done }

// Err returns the exit error of the child. It is nil before the end and after a successful exit.
func (p *Process) Err() error {
	select {
	case <-p.done:
		return p.exitErr
	default:
		return nil
	}
}

// Signal sends a signal. It returns no error if the child has already ended.
func (p *Process) Signal(sig os.Signal) error {
	err := p.cmd.Process.Signal(sig)
	if errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return err
}

// Kill kills the child and waits for its end.
func (p *Process) Kill() {
	_ = p.Signal(os.Kill)
	<-p.done
}

// Stop asks the child to end, and kills it after the grace period.
func (p *Process) Stop(grace time.Duration) {
	_ = p.Signal(terminateSignal)
	timer := time.NewTimer(grace)
	defer timer.Stop()
	select {
	case <-p.done:
	case <-timer.C:
		p.Kill()
	}
}

// Tail returns the last lines that the child has printed.
func (p *Process) Tail(lines int) string { return p.log.tail(lines) }

// WaitLine waits until the child prints a line that contains text, and returns the line. It returns
// an error if ctx or the child ends first.
func (p *Process) WaitLine(ctx context.Context, text string) (string, error) {
	for from := 0; ; {
		changed := p.log.lineAddedSignal()
		line, next, found := p.log.findLine(text, from)
		if found {
			return line, nil
		}
		from = next
		select {
		case <-changed:
		case <-ctx.Done():
			return "", fmt.Errorf("proc: stopped waiting for output %q: %w", text, context.Cause(ctx))
		case <-p.done:
			if line, _, found := p.log.findLine(text, from); found {
				return line, nil
			}
			ended := p.exitErr
			if ended == nil {
				ended = errors.New("exit status 0")
			}
			return "", fmt.Errorf("proc: the process exited (%w) before it printed %q; last output:\n%s", ended, text, indentLines(p.Tail(40)))
		}
	}
}

func indentLines(text string) string {
	return "    " + strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", "\n    ")
}
