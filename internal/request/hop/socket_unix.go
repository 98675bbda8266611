//go:build unix

package hop

import (
	"errors"
	"net"
	"syscall"
)

// isSilent reports whether a socket is open and has nothing to read. With a socket of the system, it does not block.
func isSilent(socket net.Conn) bool {
	system, ok := socket.(syscall.Conn)
	if !ok {
		return isSilentForAMoment(socket)
	}
	raw, err := system.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { _, err = syscall.Read(int(fd), make([]byte, 1)) }) // a closed socket leaves err nil
	return errors.Is(err, syscall.EAGAIN)
}
