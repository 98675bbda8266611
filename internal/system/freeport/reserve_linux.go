package freeport

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// reservePort binds a free port of the loopback interface until release is called. The socket does not
// listen. Both sockets set SO_REUSEADDR, so a server can bind the same port. The kernel does not
// give the port to a process that asks for any free port, and uses it for no outgoing connection.
func reservePort() (port int, release func(), err error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, nil, fmt.Errorf("failed to reserve a port: %w", os.NewSyscallError("socket", err))
	}
	release = func() { _ = syscall.Close(fd) }
	if port, err = bind(fd); err != nil {
		release()
		return 0, nil, fmt.Errorf("failed to reserve a port: %w", err)
	}
	return port, release, nil
}

func bind(fd int) (int, error) {
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return 0, os.NewSyscallError("setsockopt", err)
	}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return 0, os.NewSyscallError("bind", err)
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		return 0, os.NewSyscallError("getsockname", err)
	}
	address, ok := name.(*syscall.SockaddrInet4)
	if !ok {
		return 0, fmt.Errorf("unexpected socket address type %T", name)
	}
	return address.Port, nil
}

// disableAddressReuse makes a bind fail if another socket holds the port without listening.
func disableAddressReuse(_, _ string, c syscall.RawConn) error {
	var err error
	control := c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 0) })
	return errors.Join(control, os.NewSyscallError("setsockopt", err))
}
