package benchmarks

import (
	"testing"
	"time"
)

// Each slice begins with cold caches. An arm with shorter slices than its rival would pay for that more often.
func TestDisturbedStartDoesNotChangeTheRatio(t *testing.T) {
	var cpu time.Duration
	newArm := func(name string, disturbance time.Duration) Arm {
		calls := 0
		return Arm{Name: name, Do: func(n int) {
			cpu += 200*time.Microsecond + time.Duration(n)*100*time.Microsecond
			if calls++; calls == 2 {
				cpu += disturbance
			}
		}}
	}
	m := Meter{Rounds: 21, Slice: 20 * time.Millisecond, CPU: func() time.Duration { return cpu }}
	side := m.BySide(newArm("disturbed", 6*time.Millisecond), newArm("calm", 0))
	if got := side.Ratio("disturbed", "calm"); got.Median < 0.99 || got.Median > 1.01 {
		t.Errorf("got %v for equal work, want 1", got)
	}
}
