package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// TestDrainedColorGetsNoRequests runs the demonstration and checks its output.
func TestDrainedColorGetsNoRequests(t *testing.T) {
	tier.Processes(t)
	var out strings.Builder
	if err := run(t.Context(), &out); err != nil {
		t.Fatalf("%v\n%s", err, out.String())
	}
	counts := regexp.MustCompile(`(?m)^(blue is drained|a second later) +answered by blue +(\d+), by green +(\d+), failed 0$`).FindAllStringSubmatch(out.String(), -1)
	if len(counts) != 2 || counts[0][2] != counts[1][2] || counts[0][3] == counts[1][3] {
		t.Errorf("want blue's count unchanged and green's grown, got %q", counts)
	}
	t.Log("\n" + out.String())
}
