//go:build !unix

package hop

import "net"

// isSilent reports whether a socket is open and has nothing to read.
func isSilent(socket net.Conn) bool { return isSilentForAMoment(socket) }
