// Package stories runs the command and the SDK in the simulated world of internal/test/world.
// It has only tests. They cannot run in parallel.
package stories
