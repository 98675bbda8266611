// Package secured tests login and TLS with a real Nacos.
package secured

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	os.Exit(loopback.Main(m, nacos.Prepare, nacos.PrepareNacos2, rocketmq.Prepare))
}
