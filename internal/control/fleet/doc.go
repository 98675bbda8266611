// Package fleet has the processes of a release: which ones are expected, which of them report, and
// which have converged. Everything that blocks a wait is a [Blocker]. A [View] says which processes
// are reconnecting or lost, and which services are down.
//
// The package does no I/O and reads no clock. The caller passes the process reports and the time.
package fleet
