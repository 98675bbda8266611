package dubbotest

import "syscall"

// dieWithParent makes the kernel kill a node when the test process ends for any reason.
func dieWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
