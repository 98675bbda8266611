package rpc_test

import (
	"runtime"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The connection stays while a stream uses it.
func TestConnectionOfRemovedInstanceIsClosed(t *testing.T) {
	tier.Processes(t)
	if runtime.GOOS != "linux" {
		t.Skip("nodes count their connections only on Linux")
	}
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order"))
	cfg := w.config("order", "green")
	cfg.Provide = []string{"s.order"}
	w.launch(cfg)
	cfg.Color = "blue"
	blue := w.launch(cfg)
	gateway := w.startGateway(1, "s.order")
	if got := repliesByColor(gateway.OpenStreams("s.order", "", 1)); got.Blue != 1 {
		t.Fatalf("got streams %+v, want one on blue", got)
	}
	out := activeChannel("checkout", 2, 0, 1, "order")
	out.Stage.Blue = sdk.Out
	w.publish(out)
	w.awaitConverged(2, gateway)
	if got := gateway.SendOnStreams(""); len(got.Errors) > 0 || gateway.Resources().Conns[blue.Cfg.Port] != 1 {
		t.Errorf("got %+v and %+v, want the stream on its connection", got, gateway.Resources().Conns)
	}
	gateway.CloseStreams()
	eventually.True(t, "the connection to blue is closed", func() bool { return gateway.Resources().Conns[blue.Cfg.Port] == 0 })
}
