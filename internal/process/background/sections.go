package background

import "time"

// The names of the sections.
const (
	LateCallSection = "late call" // has a [LateCall]
	SocketsSection  = "sockets"   // has [Sockets]
)

// Grace is how long work that nobody holds keeps a colour that is being drained. It equals the time of a stream.
const Grace = 10 * time.Second

// LateCall is the last call to a drained colour by work whose request has ended. The zero value means none.
type LateCall struct {
	Target string `json:"target,omitempty"` // the method or the service
}

// ChangeKey makes a call wait for the report that counts it.
func (LateCall) ChangeKey() string { return "" }

// Sockets describes the open connections whose handler has returned, while the colour of the process is closing.
type Sockets struct {
	Count int      `json:"count,omitempty"`
	Paths []string `json:"paths,omitempty"` // a few, sorted
}

// ChangeKey makes a change wait for the next report. Each step of a drain causes one.
func (Sockets) ChangeKey() string { return "" }
