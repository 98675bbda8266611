//go:build linux || darwin

package printer

import (
	"os"
	"syscall"
	"unsafe"
)

// IsForegroundTerminal reports whether f is a terminal that this process may read. A read in the background would stop it.
func IsForegroundTerminal(f *os.File) bool {
	var group int32
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, f.Fd(), syscall.TIOCGPGRP, uintptr(unsafe.Pointer(&group))) //nolint:gosec // the kernel fills a number; the standard library has no call for it
	return errno == 0 && int(group) == syscall.Getpgrp()
}
