package devstack_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack/conformance"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) {
	conformance.SilenceClients()
	leakcheck.Main(m)
}
