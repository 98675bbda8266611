//go:build linux || darwin

package ownsocket

import (
	"errors"
	"os"
	"strconv"
	"syscall"
)

func isListeningOn(port int) (isListening, isKnown bool) {
	names := openFiles("/proc/self/fd")
	if len(names) == 0 {
		names = openFiles("/dev/fd")
	}
	for _, name := range names {
		if fd, err := strconv.Atoi(name); err == nil && localPort(fd) == port && isListener(fd) {
			return true, true
		}
	}
	return false, len(names) > 0
}

// openFiles returns the names in a directory, or nil if it cannot read all of them.
func openFiles(path string) []string {
	dir, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = dir.Close() }()
	names, err := dir.Readdirnames(0)
	if err != nil {
		return nil
	}
	return names
}

// localPort returns 0 for a file that is no internet socket.
func localPort(fd int) int {
	address, _ := syscall.Getsockname(fd)
	switch a := address.(type) {
	case *syscall.SockaddrInet4:
		return a.Port
	case *syscall.SockaddrInet6:
		return a.Port
	}
	return 0
}

func isListener(fd int) bool {
	if accepts, err := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_ACCEPTCONN); err == nil {
		return accepts != 0
	}
	// macOS lacks that option. A stream with a port and without a peer is a listener there.
	kind, _ := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_TYPE)
	_, err := syscall.Getpeername(fd)
	return kind == syscall.SOCK_STREAM && errors.Is(err, syscall.ENOTCONN)
}
