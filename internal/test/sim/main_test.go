package sim

import (
	"flag"
	"runtime/debug"
	"testing"

	"go.uber.org/goleak"
)

var flagSeed = flag.Uint64("sim.seed", 0, "replay this seed and print the journal")

func TestMain(m *testing.M) {
	debug.SetGCPercent(500)                          // otherwise a quarter of the time would go into garbage collection
	goleak.VerifyTestMain(m, goleak.IgnoreCurrent()) // ignore the goroutines that nacos-sdk-go starts when it is linked
}
