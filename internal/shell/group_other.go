//go:build !unix

package shell

import (
	"os/exec"
	"time"
)

func inGroup(*exec.Cmd, time.Duration) (release func(), err error) { return func() {}, nil }

func endGroup(cmd *exec.Cmd, _ bool) error { return cmd.Process.Kill() }

func killGroup(*exec.Cmd) {}
