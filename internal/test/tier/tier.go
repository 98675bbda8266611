// Package tier keeps slow kinds of tests out of `make test`.
package tier

import "testing"

// Processes marks a test that starts programs or waits on the real clock. `make test` skips the test,
// and `make processes` runs it. That target finds the call in the source, so it must stand in the
// test function itself.
func Processes(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts programs or waits on the real clock: run `make processes`")
	}
}
