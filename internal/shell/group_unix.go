//go:build unix

package shell

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// inGroup makes the command start in its own session, so that all its processes can be ended
// together. They have no terminal: a program that asks for a password there fails at once.
func inGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// endGroup sends a signal to all processes of the command: SIGTERM if gently is true, and otherwise
// SIGKILL.
func endGroup(cmd *exec.Cmd, gently bool) error {
	signal := syscall.SIGKILL
	if gently {
		signal = syscall.SIGTERM
	}
	err := syscall.Kill(-cmd.Process.Pid, signal)
	if errors.Is(err, syscall.ESRCH) {
		return os.ErrProcessDone
	}
	return err
}

// killPoll is the time between two checks whether the killed processes have ended.
const killPoll = 10 * time.Millisecond

// killLimit is the maximum time to wait for killed processes. If the first process of a container
// does not wait for its children, dead processes stay in the process table.
const killLimit = 500 * time.Millisecond

// killGroup kills the remaining processes of the command, and returns when they have ended or after
// killLimit.
func killGroup(cmd *exec.Cmd) {
	for began := time.Now(); time.Since(began) < killLimit; time.Sleep(killPoll) {
		if syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) != nil {
			return
		}
	}
}
