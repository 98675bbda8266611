package leaksuite_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/leaksuite"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	leakcheck.Main(m)
}

// TestLeaks runs the suite with the devstack. The figures in integration/plaincallers/README.md come from the long
// form.
func TestLeaks(t *testing.T) {
	tier.Processes(t)
	leaksuite.Run(t, leaksuite.Target{Addr: devstack.RunT(t).Addr(), Changes: soak.Pick(30, 200), Cycles: soak.Pick(3, 10)})
}
