package rpc_test

import (
	"flag"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	_ = flag.Set("test.parallel", "3") // nodes wait for each other most of the time
	leakcheck.Main(m)
}
