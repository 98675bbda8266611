//go:build !unix

package shell

import (
	"os/exec"
	"time"
)

func setUpProcessGroup(*exec.Cmd, time.Duration) (release func(), err error) { return func() {}, nil }

func signalProcessGroup(cmd *exec.Cmd, _ bool) error { return cmd.Process.Kill() }

func killProcessGroup(*exec.Cmd) {}
