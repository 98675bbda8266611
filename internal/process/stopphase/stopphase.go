// Package stopphase has the phases of a shutdown in which the SDK stops its own parts. They are values of sdk.Phase.
// The hooks of one such phase run concurrently.
package stopphase

import "time"

// The hooks of these phases all begin with the shutdown, so that no part takes work while another one finishes. Only
// workers first wait for the [Runs] of jobs, which may feed them. The shutdown waits for each hook at its place among
// the hooks of sdk.StopJobs or sdk.StopMessages.
const (
	Jobs     = -5 // close job gates, and finish the runs
	Messages = -4 // leave consumer groups, stop workers, and finish their handlers
)

// These phases run in this order before sdk.StopRPC. A server closes before the servers of the same process that its
// requests may call.
const (
	Deregister = -3 // tell callers to go elsewhere; all servers still serve
	Entries    = -2 // close the servers that clients from outside reach
	HTTP       = -1 // close the HTTP servers that other services call
)

// Background waits for the work that outlives its request. It follows sdk.StopConnections, because each request and
// each WebSocket may start such work.
const Background = -6

// TimeAfterServers is the maximum time that a server leaves for all parts after it. The requests of the other
// servers run during its wait too.
const TimeAfterServers = 2 * time.Second
