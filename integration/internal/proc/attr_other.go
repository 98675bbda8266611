//go:build !linux

package proc

import "syscall"

// terminate is the signal that asks a child to end.
const terminate = syscall.SIGTERM

// childAttr returns nil, because this kernel cannot kill a child together with its parent.
func childAttr() *syscall.SysProcAttr { return nil }
