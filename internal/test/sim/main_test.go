package sim

import (
	"flag"
	"runtime/debug"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

var flagSeed = flag.Uint64("sim.seed", 0, "replay this seed and print the journal")

func TestMain(m *testing.M) {
	debug.SetGCPercent(500) // otherwise a quarter of the time would go into garbage collection
	leakcheck.Main(m)
}
