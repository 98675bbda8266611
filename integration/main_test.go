package integration_test

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/rocketmqconformance"
)

func TestMain(m *testing.M) {
	rocketmqconformance.SilenceClients()
	os.Exit(loopback.Main(m, nacos.Prepare, rocketmq.Prepare))
}
