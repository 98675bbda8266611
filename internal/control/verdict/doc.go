// Package verdict evaluates the conditions for a release to continue. It uses commands,
// HTTP and Prometheus servers, and the reports of the processes.
//
// An [Evaluator] collects the data. [Number], [Compare], [logs], [headroom], [Split], [uptime] and
// [Total] are pure functions that turn the data into an [Answer]. [Judge] is the pure function that
// compares the new code with the old. Package release decides how often a gate is checked, how many
// failures it tolerates, and the consequences.
package verdict

// Files: health.go passes the reports through the stages of the verdict in the internal packages, and monitor.go adds
// what one reading lacks. ask.go evaluates each kind of gate.
