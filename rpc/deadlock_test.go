package rpc

import (
	"testing"

	gostnacos "github.com/dubbogo/gost/database/kv/nacos"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestPooledClientRecoversFromDeadlock(t *testing.T) {
	tier.Processes(t)
	dev := devstack.RunT(t)
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	r := Registry{Address: dev.Addr(), CacheDir: tempdir.New(t), LogDir: tempdir.New(t)}
	servers, cfg, err := r.config(r.Address)
	if err != nil {
		t.Fatal(err)
	}
	entry, err := gostnacos.NewNacosNamingClient(poolNameOf(r.url()), true, servers, cfg) // own finds this entry in the pool
	if err != nil {
		t.Fatal(err)
	}
	inner := entry.Client()
	t.Cleanup(inner.CloseClient)
	client := sdktest.NewClient(t, sdk.Identity{Service: "order", Color: sdk.Blue}, source)
	if err := (&Installed{tracer: tracing.New(client), routers: &routerFactory{}}).connect(r, r.url(), nil); err != nil {
		t.Fatal(err)
	}
	namingtest.CheckRecovery(t, dev, inner)
}
