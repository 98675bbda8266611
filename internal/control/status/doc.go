// Package status prepares channels, releases, routing decisions and jobs for display.
// The command and the panel both take a channel's state, measured share and verdict from a [Board].
//
// A [Watcher] reads the current state of a channel, and an [Explainer] explains the routing of a
// call with the functions that processes use. [Compare] returns the difference between two
// documents. A [Reader] reads all channels for the panel and the metrics, from one read of each document and report.
package status
