package devstack_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosconformance"
)

func TestMain(m *testing.M) {
	nacosconformance.SilenceClients()
	leakcheck.Main(m)
}
