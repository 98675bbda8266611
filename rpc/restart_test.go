package rpc_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// With discovery by application, dubbo-go also needs the mapping and the metadata of its providers, and publishes
// its own. The process serves without Nacos, and registers when Nacos is back.
func TestApplicationRestartsWithoutNacos(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order", "payment"))
	w.registrationMode = dubbotest.Application
	w.startBlueAndGreen("payment")
	order, _ := w.startBlueAndGreen("order", "x.payment")
	gateway := w.startGateway(1, "x.order")
	awaitReachable(t, gateway, "x.order")
	w.awaitConverged(1, order)
	eventually.True(t, "the list is saved", func() bool {
		files, _ := filepath.Glob(filepath.Join(order.Cfg.Dir, "*.instances", "*.json"))
		return len(files) > 0
	})
	w.nacosServer.Refuse(true)
	defer w.nacosServer.Refuse(false)
	order.Kill()
	order = dubbotest.Start(t, order.Cfg)
	awaitPendingMetadata(t, order)
	wantSticky(t, order.Call("x.payment", "", 20, 2))
	eventually.True(t, "the restarted process serves", func() bool { return repliesByColor(gateway.Call("x.order", "x.payment", 10, 1)).Blue > 0 })

	w.nacosServer.Refuse(false)
	eventually.True(t, "the process registers", func() bool { return order.Naming().Writes > 0 })
	w.awaitConverged(1, order)
	fresh := w.startGateway(1, "x.order")
	eventually.True(t, "a new caller finds the process", func() bool { return repliesByColor(fresh.Call("x.order", "", 10, 1)).Blue > 0 })
}

// A new host has no copy of the mapping. Its process waits for Nacos, and can stop meanwhile. All nodes share the cache
// of dubbo-go next to their program, so no other test may have this interface.
func TestNewApplicationWaitsForNacos(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	w.registrationMode = dubbotest.Application
	w.nacosServer.Refuse(true)
	defer w.nacosServer.Refuse(false)
	app := fmt.Sprint("newcomer", os.Getpid())
	blue := dubbotest.Spawn(t, w.config(app, "blue"))
	green := dubbotest.Spawn(t, w.config(app, "green"))
	awaitPendingMetadata(t, blue)
	awaitPendingMetadata(t, green)
	green.Stop()
	if !strings.Contains(green.Log(), dubbotest.ShutdownCallbackLine) {
		t.Error("the stop has not reached the callbacks of dubbo-go")
	}
	w.nacosServer.Refuse(false)
	awaitReachable(t, w.start("gateway", "", "x."+app), "x."+app)
}

func awaitPendingMetadata(t *testing.T, n *dubbotest.Node) {
	t.Helper()
	eventually.True(t, "the process waits for Nacos", func() bool { return strings.Contains(n.Log(), "failed to publish the metadata") })
}
