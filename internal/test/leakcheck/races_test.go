//go:build race

package leakcheck

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

func TestRaceInChildProcessIsFound(t *testing.T) {
	const envChild = "BLUEGREEN_TEST_RACING_CHILD"
	if os.Getenv(envChild) != "" {
		var writers sync.WaitGroup
		counts := make([]int, 1000)
		write := func() {
			for i := range counts {
				counts[i]++
			}
		}
		writers.Go(write)
		write()
		writers.Wait()
		return
	}
	t.Setenv("GORACE", "")
	t.Setenv(envChild, "1")
	find := watchChildRaces()
	_ = exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$").Run() // like a test that ignores the exit code
	if err := find(); err == nil || !strings.Contains(err.Error(), "races_test.go") {
		t.Errorf("got %v, want the report of the race", err)
	}
}
