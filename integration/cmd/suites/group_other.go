//go:build !unix

package main

import (
	"os"
	"syscall"
)

func newProcessGroupAttr() *syscall.SysProcAttr { return nil }

func interruptProcessGroup(p *os.Process) error { return p.Kill() }
