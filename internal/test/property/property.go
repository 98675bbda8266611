// Package property makes property tests repeatable.
package property

import (
	"flag"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// Check runs [rapid.Check] with a fixed seed, so that each run tests the same cases. The long form
// uses a random seed, and the flag -rapid.seed selects any other.
func Check(t *testing.T, holds func(*rapid.T)) {
	t.Helper()
	if err := fixSeed(); err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, holds)
}

var fixSeed = sync.OnceValue(func() error {
	if seed := flag.Lookup("rapid.seed").Value; !soak.On() && seed.String() == "0" {
		return seed.Set("1")
	}
	return nil
})
