//go:build !linux

package main

import "syscall"

// dieWithParent has no effect on this system: a child ends when its standard input is closed.
func dieWithParent() *syscall.SysProcAttr { return nil }
