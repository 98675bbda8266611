package proc

import "syscall"

// terminateSignal is the signal that asks a child to end.
const terminateSignal = syscall.SIGTERM

// childProcAttr makes the kernel kill the child when its parent dies. The child does not receive
// interrupts from the terminal, because the parent decides when it stops.
func childProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
