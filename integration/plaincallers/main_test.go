// Package plaincallers_test measures with a real Nacos how callers without the SDK react to weights
// and to disabled instances. The results are in a table in README.md; run the tests with
// -update to write it.
package plaincallers_test

import (
	"flag"
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
)

var updateDocs = flag.Bool("update", false, "rewrite the tables in README.md")

func TestMain(m *testing.M) {
	dubbotest.Main()
	os.Exit(loopback.Shared(m, nacos.Prepare, javacaller.Prepare))
}
