// Package tier keeps slow kinds of tests out of `make test`. The Makefile finds the calls of this package in the source,
// so each must stand in the test function itself.
package tier

import (
	"os"
	"testing"
)

// envSlow adds the slow tests to a run with -short, as `make race` does.
const envSlow = "BLUEGREEN_SLOW"

// Processes marks a test that starts programs or waits on the real clock. `make processes` runs it.
func Processes(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts programs or waits on the real clock: run `make processes`")
	}
}

// Slow marks a test that needs more than about a second of CPU time, such as a model or a simulation with many
// cases. `make slow-tests` runs it. The main path of each package must keep a test without this mark.
func Slow(t *testing.T) {
	t.Helper()
	if testing.Short() && os.Getenv(envSlow) == "" {
		t.Skip("needs much CPU time: run `make slow-tests`")
	}
}
