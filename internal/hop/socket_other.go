//go:build !unix

package hop

import (
	"net"
	"os"
	"time"
)

// isSilent reports whether a socket is open and has nothing to read. It blocks for a moment, because a read
// after its deadline does not ask the system.
func isSilent(socket net.Conn) bool {
	_ = socket.SetReadDeadline(time.Now().Add(100 * time.Microsecond)) // the read fails too
	_, err := socket.Read(make([]byte, 1))
	return os.IsTimeout(err) && socket.SetReadDeadline(time.Time{}) == nil
}
