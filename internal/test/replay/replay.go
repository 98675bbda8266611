// Package replay lets a seed decide all that happens in a bubble of testing/synctest: the order of goroutines, timers
// and maps, the choices of select, and all random numbers. That needs a changed runtime, which the command in the
// folder overlay provides. The first build with it compiles all packages again.
//
// Chance remains in the order of a sync.Map and of a map with over 896 keys, in the order of goroutines after a call of
// runtime.GC, and in all that happens outside the bubble.
package replay

import (
	"testing"
	"testing/cryptotest"
	"testing/synctest"
)

// Test is like synctest.Test. If [IsOn], each call with the same seed takes the same course. Calls must not overlap, and
// the test must not be parallel.
func Test(t *testing.T, seed uint64, f func(*testing.T)) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, seed)
	setBubbleSeed(seed)
	synctest.Test(t, f)
}
