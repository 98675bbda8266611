//go:build !unix

package shell

import "os/exec"

func inGroup(*exec.Cmd) {}

func endGroup(cmd *exec.Cmd, _ bool) error { return cmd.Process.Kill() }

func killGroup(*exec.Cmd) {}
