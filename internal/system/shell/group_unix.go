//go:build unix

package shell

import (
	"errors"
	"math"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// watchdogScript is a script that reads the ID of a process group and then waits for another line. If its
// input ends before that line, this process has died. The script then sends SIGTERM to the group,
// and SIGKILL after $1 seconds.
const watchdogScript = `read -r group && [ -n "$group" ] && ! read -r _ || exit 0
left=$1 signal=TERM
while [ "$left" -gt 0 ]; do
	kill -s $signal -- "-$group" || exit 0
	sleep 1
	left=$((left - 1)) signal=0
done
kill -s KILL -- "-$group"`

// reportPIDScript is a script that sends its process ID to the watchdog and then becomes the command. The
// command thus never runs unwatched. The script closes the pipe in a statement of its own: otherwise bash 3.2,
// the sh of macOS, passes a copy to the command, and the input of the watchdog never ends.
const reportPIDScript = `echo $$ >&3 && exec 3>&- && exec "$@"`

// setUpProcessGroup makes the command start in its own session, so that all its processes can be ended
// together. They have no terminal: a program that asks for a password there fails at once.
//
// A watchdog process ends the group if this process dies before it calls release. Pdeathsig would
// end only the shell, and only on Linux.
func setUpProcessGroup(cmd *exec.Cmd, grace time.Duration) (release func(), err error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }()
	dog := exec.Command("sh", "-c", watchdogScript, "bluegreen-watchdog", strconv.Itoa(int(math.Ceil(grace.Seconds()))))
	dog.Stdin, dog.SysProcAttr = r, &syscall.SysProcAttr{Setsid: true}
	if err := dog.Start(); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	cmd.Args = append([]string{"sh", "-c", reportPIDScript, "sh"}, cmd.Args...)
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{w}, &syscall.SysProcAttr{Setsid: true}
	return func() {
		// An error means that the watchdog has already ended.
		_, _ = w.WriteString("\n")
		_ = w.Close()
		_ = dog.Wait()
	}, nil
}

// signalProcessGroup sends a signal to all processes of the command: SIGTERM if gently is true, and otherwise
// SIGKILL.
func signalProcessGroup(cmd *exec.Cmd, gently bool) error {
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

// killPollInterval is the time between two checks whether the killed processes have ended.
const killPollInterval = 10 * time.Millisecond

// killTimeout is the maximum time to wait for killed processes. If the first process of a container
// does not wait for its children, dead processes stay in the process table.
const killTimeout = 500 * time.Millisecond

// killProcessGroup kills the remaining processes of the command, and returns when they have ended or after
// killTimeout.
func killProcessGroup(cmd *exec.Cmd) {
	for began := time.Now(); time.Since(began) < killTimeout; time.Sleep(killPollInterval) {
		if syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) != nil {
			return
		}
	}
}
