package main

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// TestExampleSucceeds runs the demonstration, which checks its own results.
func TestExampleSucceeds(t *testing.T) {
	tier.Processes(t)
	var out strings.Builder
	if err := run(t.Context(), &out); err != nil {
		t.Fatalf("%v\n%s", err, out.String())
	}
	t.Log("\n" + out.String())
}
