// Package stories runs the command and the SDK in the simulated world of internal/test/world.
// It has only tests. They cannot run in parallel.
//
// Without -run, go test runs only TestQuickStories and TestStoredData. `make stories` runs all tests, and there a seed
// replays its run.
package stories
