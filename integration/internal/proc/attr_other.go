//go:build !linux

package proc

import "syscall"

// terminateSignal is the signal that asks a child to end.
const terminateSignal = syscall.SIGTERM

// childProcAttr returns nil, because this kernel cannot kill a child together with its parent.
func childProcAttr() *syscall.SysProcAttr { return nil }
