package hop

import (
	"net"
	"os"
	"time"
)

// isSilentForAMoment implements [isSilent] for any connection. It blocks for a moment, because a read
// after its deadline does not ask the system.
func isSilentForAMoment(socket net.Conn) bool {
	_ = socket.SetReadDeadline(time.Now().Add(100 * time.Microsecond)) // the read fails too
	_, err := socket.Read(make([]byte, 1))
	return os.IsTimeout(err) && socket.SetReadDeadline(time.Time{}) == nil
}
