package rpc_test

import (
	"net"
	"strconv"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// dubbo-go removes the brackets from the IPv6 address of a Nacos. The connection that Install
// creates keeps them, so the process registers and follows the rules.
func TestRegistryAtIPv6(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skip("no IPv6 here: ", err)
	}
	_ = l.Close()
	w := newTestRegistry(t)
	for range 20 { // the port 1000 above must be free, too
		dev, startErr := devstack.Start(devstack.WithAddr(net.JoinHostPort("::1", strconv.Itoa(freeport.New(t)))), devstack.WithPushDelay(0))
		if err = startErr; err == nil {
			t.Cleanup(func() { _ = dev.Close() })
			w.nacosServer = dev
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	w.publish(activeChannel("checkout", 1, 1, 1, "order"))
	blue, green := w.startBlueAndGreen("order")
	gateway := w.startGateway(1, "x.order")
	w.awaitConverged(1, blue, green)
	wantSticky(t, gateway.Call("x.order", "", 40, 2))
	w.publish(channelWithStages(2, 0, 1, sdk.Out, sdk.Full))
	w.awaitConverged(2, blue, gateway)
	if _, ok := w.listedWeight(blue); ok {
		t.Error("blue is enabled although it is out")
	}
}
