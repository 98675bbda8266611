package journey

import (
	"os"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// TestQuickRelease is a whole release that needs Go alone: dubbo-go, messages and a job.
func TestQuickRelease(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	chain := chainOf(script.Dubbo, script.Consumer, script.Job)
	Run(t, Servers{}, []Row{{Name: "released", Chain: chain, Steps: func(j *Journey) { j.release(New, quickPace) }}})
}

func TestJourneys(t *testing.T) {
	t.Parallel()
	switch selection := os.Getenv(EnvRows); selection {
	case "":
		t.Skip("run `make journeys`")
	case "all":
		Run(t, Servers{}, Rows())
	case "short":
		Run(t, Servers{}, slices.DeleteFunc(Rows(), func(r Row) bool { return !r.IsShort }))
	default:
		t.Fatalf("%s=%s: want all or short", EnvRows, selection)
	}
}
