package faults_test

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	operatorMain()
	os.Exit(loopback.Main(m, nacos.Prepare))
}
