// Package stopphase has the phases of a shutdown in which the SDK stops the servers of a process.
// They are values of sdk.Phase, and run in this order before sdk.StopRPC. The hooks of one such phase
// run concurrently.
package stopphase

import "time"

// A server closes before the servers of the same process that its requests may call.
const (
	Deregister = -3 // tell callers to go elsewhere; all servers still serve
	Entries    = -2 // close the servers that clients from outside reach
	HTTP       = -1 // close the HTTP servers that other services call
)

// TimeAfterServers is the maximum time that a server leaves for all parts after it. The requests of the other
// servers run during its wait too.
const TimeAfterServers = 2 * time.Second
