package pullloop_test

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

// TestMain runs more tests in parallel than there are processors, because most tests wait.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	leakcheck.Main(m)
}
