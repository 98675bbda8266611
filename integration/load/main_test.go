// Package load_test measures the load of one change of the rules on a real Nacos. It also checks
// that a service with external instances (package internal/registry/guard) follows the rules.
package load_test

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/program"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

const bluegreenCommand = program.Command("cmd/bluegreen")

func TestMain(m *testing.M) {
	if soak.On() {
		os.Exit(loopback.Shared(m, nacos.Prepare, bluegreenCommand.Build))
	}
	os.Exit(loopback.Shared(m, nacos.Prepare))
}
