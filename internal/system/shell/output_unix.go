//go:build unix

package shell

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// outputPipe copies one output of a command to a writer.
type outputPipe struct {
	r, w   *os.File
	copied chan error
}

// pipeOutput connects the outputs of a command to pipes that outlive this process. Package exec would close
// its own pipes, and a service that the command has started would die of SIGPIPE at its next log line.
// Call finish after the command has ended: it waits for the end of the output, at most for the limit.
func pipeOutput(cmd *exec.Cmd) (finish func(limit time.Duration) error, err error) {
	var pipes []outputPipe
	finish = func(limit time.Duration) (err error) {
		for _, p := range pipes {
			err = errors.Join(err, p.w.Close(), p.r.SetReadDeadline(time.Now().Add(limit)))
		}
		for _, p := range pipes {
			err = errors.Join(err, p.wait())
		}
		return err
	}
	isShared := cmd.Stdout == cmd.Stderr
	for _, output := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		to := *output
		if _, isFile := to.(*os.File); isFile || to == nil {
			continue
		}
		p := outputPipe{copied: make(chan error, 1)}
		if p.r, p.w, err = os.Pipe(); err != nil {
			return nil, errors.Join(err, finish(0))
		}
		go func() {
			_, err := io.Copy(to, p.r)
			p.copied <- err
		}()
		if pipes, *output = append(pipes, p), p.w; isShared {
			cmd.Stderr = p.w
		}
	}
	return finish, nil
}

// wait blocks until the copy has ended. If a child still has the pipe open, wait leaves a process behind
// that reads it until that child ends.
func (p outputPipe) wait() error {
	defer func() { _ = p.r.Close() }()
	if err := <-p.copied; !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	reader := exec.Command("sh", "-c", "cat <&3 &")
	reader.Dir, reader.ExtraFiles, reader.SysProcAttr = "/", []*os.File{p.r}, &syscall.SysProcAttr{Setsid: true}
	if err := reader.Run(); err != nil {
		return textOutputClosed.NewError(err)
	}
	return nil
}
