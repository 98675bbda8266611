package shop_test

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/program"
	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
)

const shopCommand program.Command = "examples/shop"

func TestMain(m *testing.M) {
	os.Exit(loopback.Shared(m, nacos.Prepare, javacaller.Prepare, rocketmq.Prepare, shopCommand.Build))
}
