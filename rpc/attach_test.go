package rpc_test

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A program that calls bluegreen.Start configures the address of Nacos only in dubbo-go's
// configuration. The SDK reads the rules from this Nacos and registers there.
func TestStartFindsTheRegistryOfDubbo(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order"))
			w.registrationMode = mode
			blue, green := w.start("order", "blue"), w.start("order", "green")
			gateway := w.start("gateway", "", "x.order")
			w.awaitConverged(1, blue, green, gateway)
			got := gateway.Call("x.order", "", 100, 2)
			wantSticky(t, got)
			if c := repliesByColor(got); c.Blue < 8 || c.Blue > 46 {
				t.Errorf("split %+v of 100, want about 1:3", c)
			}
			w.publish(channelWithStages(2, 0, 1, sdk.Out, sdk.Full))
			eventually.True(t, "blue is disabled", func() bool {
				for _, service := range w.nacosServer.Services("DEFAULT_GROUP") {
					for _, i := range w.nacosServer.Instances("DEFAULT_GROUP", service) {
						if i.Metadata["bg.color"] == "blue" && i.Enable && !strings.HasPrefix(service, "consumers") {
							return false
						}
					}
				}
				return true
			})
		})
	}
}
