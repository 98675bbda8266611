//go:build !unix

package shell

import (
	"os/exec"
	"time"
)

func setUpProcessGroup(*exec.Cmd, time.Duration) (release func(), err error) { return func() {}, nil }

func signalProcessGroup(cmd *exec.Cmd, _ bool) error { return cmd.Process.Kill() }

func killProcessGroup(*exec.Cmd) {}

func pipeOutput(*exec.Cmd) (finish func(time.Duration) error, err error) {
	return func(time.Duration) error { return nil }, nil
}
