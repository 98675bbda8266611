//go:build linux || darwin

package printer

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// IsForegroundTerminal reports whether f is a terminal that this process may read. A read in the background would stop it.
func IsForegroundTerminal(f *os.File) bool {
	group, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	return err == nil && group == syscall.Getpgrp()
}
