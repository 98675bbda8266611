// Package freeport provides TCP ports for tests. On Linux, no other process gets the same port by
// chance.
//
// A test could also listen at port 0, close the listener and use the port number. However, another
// process may then get the same port before the test uses it. On a machine that runs many tests at
// the same time this happens, and a client then talks to the wrong server.
package freeport

import (
	"net"
	"strconv"
	"testing"
)

// New returns a free port of the loopback interface. On Linux, the port is reserved until the test
// ends: a server may listen there, in this or another process, but the kernel does not give the
// port to a process that asks for any free port.
func New(t testing.TB) int {
	t.Helper()
	port, release, err := reservePort()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return port
}

// Addr returns the address of a [New] port.
func Addr(t testing.TB) string {
	t.Helper()
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(New(t)))
}
