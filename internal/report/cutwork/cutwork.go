// Package cutwork describes the items of a worker that were cancelled because its loop had to stop. A process
// reports them, and the drain of its colour names them.
package cutwork

import "time"

// Section is the name of the report's section with a [Cut].
const Section = "cuts"

// Remedy says how a service keeps its items from being cut.
const Remedy = "let the library wait for the longest item when it stops (asynq: Config.ShutdownTimeout), " +
	"and use only the context that Do gives to the handler; see docs/workers.md"

// Cut counts the cancelled items of one worker since its loop last started.
type Cut struct {
	Worker string `json:"worker"` // as a consumer group
	Items  int64  `json:"items"`
	// After is the time from the request to stop until the first item has ended.
	After time.Duration `json:"after"`
}
