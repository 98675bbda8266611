package proc

import "syscall"

// terminate is the signal that asks a child to end.
const terminate = syscall.SIGTERM

// childAttr makes the kernel kill the child when its parent dies. The child does not receive
// interrupts from the terminal, because the parent decides when it stops.
func childAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
