package javamiddle_test

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/program"
	"github.com/bluegreen-go/bluegreen/integration/javaprovider"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
)

const bluegreenCommand program.Command = "cmd/bluegreen"

func TestMain(m *testing.M) {
	dubbotest.Main()
	os.Exit(loopback.Shared(m, nacos.Prepare, javaprovider.Prepare, bluegreenCommand.Build))
}
