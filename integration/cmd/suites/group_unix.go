//go:build unix

package main

import (
	"os"
	"syscall"
)

// group returns the attributes that start a process in a new process group.
func group() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// interrupt sends an interrupt to all processes of the group.
func interrupt(p *os.Process) error { return syscall.Kill(-p.Pid, syscall.SIGINT) }
