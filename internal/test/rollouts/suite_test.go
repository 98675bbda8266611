package rollouts_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/rollouts"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	leakcheck.Main(m)
}

// TestPlanAgainstRolling logs the figures for docs/performance.md. TestReleaseByPlan in
// internal/test/sim compares the two kinds of release in fake time.
func TestPlanAgainstRolling(t *testing.T) {
	if !soak.On() {
		t.Skipf("two releases with the waits of real ones take seven minutes; %s=1 runs them", soak.Env)
	}
	got := rollouts.Run(t, rollouts.Target{Addr: devstack.RunT(t).Addr(), WarmUpTime: 20 * time.Second, VerifyTime: 20 * time.Second})
	t.Logf("rolling by layers:\n%s", got.Rolling)
	t.Logf("by plan:\n%s", got.Plan)
	t.Logf("ratio %.2f", got.Ratio())
}
