package restarts_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/restarts"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	leakcheck.Main(m)
}

// TestRestarts runs the suite with the devstack. A round restarts one drained process and two
// serving processes.
func TestRestarts(t *testing.T) {
	rounds := soak.Pick(1, 50)
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			dev := devstack.RunT(t)
			restarts.Run(t, restarts.Target{Addr: dev.Addr(), Mode: mode, Rounds: rounds, IdleRounds: soak.Pick(0, 5)})
		})
	}
}
