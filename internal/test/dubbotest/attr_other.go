//go:build !linux

package dubbotest

import "syscall"

// dieWithParent has no effect on this system: a node ends when its standard input is closed.
func dieWithParent() *syscall.SysProcAttr { return nil }
