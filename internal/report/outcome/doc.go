// Package outcome counts how the requests of a release end, so that control can compare the new code
// with the old. A [Recorder] counts in each process. The agent report carries its [History] as text,
// and package internal/control/verdict reads the histories of all processes.
//
// Counts belong to intervals of the wall clock that are the same in all processes. So both colours
// are compared over the same seconds, whenever their processes have reported. A count never
// decreases. Older intervals are joined, so the size of a history grows with the logarithm of its
// duration. Under a [Limit], a report has only the newest intervals, and its reader keeps the others.
//
// The report also carries [Totals]: what each operation has answered, called and left unfinished. Their
// size does not depend on the duration, and they can be judged without the history. They end with a few bad
// requests, each an [Example] that the process has logged with its error.
//
// A process that serves the requests or messages of a channel has a second history and second totals for it. They count
// by the colour that the work has carried, see [Recorder.AsNeighbor].
//
// Counting allocates only for the first request of an operation or a [Mark], and for an example. It takes a lock
// only then and for a bad request or that of a tester.
package outcome

// Files: kind.go says how each kind of count enters a sum.
// channel.go counts in intervals, totals.go by operation, and window.go selects what is reported. brake.go is
// the brake, and lost.go applies its score to a colour that Nacos has lost. example.go selects the examples.
