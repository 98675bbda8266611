//go:build !linux

package freeport

import (
	"net"
	"syscall"
)

// reservePort returns a port that is free now. It does not reserve the port, because other systems do not
// let a server share a reserved port.
func reservePort() (port int, release func(), err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, nil, err
	}
	return l.Addr().(*net.TCPAddr).Port, func() {}, l.Close()
}

// disableAddressReuse does nothing, because no port is reserved here.
func disableAddressReuse(string, string, syscall.RawConn) error { return nil }
