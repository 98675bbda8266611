// Package growth measures how the cost of the command, the exporter and the panel grows with the number of channels and
// processes. It has only tests, and they need Linux.
package growth
