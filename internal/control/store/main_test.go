package store

import (
	"flag"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func TestMain(m *testing.M) {
	if err := flag.Set("rapid.checks", soak.Pick("100", "5000")); err != nil { // for tests with rapid; a flag on the command line has priority
		panic(err)
	}
	leakcheck.Main(m)
}
