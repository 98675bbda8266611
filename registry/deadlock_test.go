package registry_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestDecoratedClientRecoversFromDeadlock(t *testing.T) {
	tier.Processes(t)
	dev := devstack.RunT(t)
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	inner := namingtest.Open(t, dev.ServerConfig().IpAddr, dev.ServerConfig().Port)
	registry.Decorate(inner, sdktest.NewClient(t, sdk.Identity{Service: "order", Color: sdk.Blue}, source))
	namingtest.CheckRecovery(t, dev, inner)
}
