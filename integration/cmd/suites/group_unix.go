//go:build unix

package main

import (
	"os"
	"syscall"
)

// newProcessGroupAttr returns the attributes that start a process in a new process group.
func newProcessGroupAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// interruptProcessGroup sends an interrupt to all processes of the group.
func interruptProcessGroup(p *os.Process) error { return syscall.Kill(-p.Pid, syscall.SIGINT) }
