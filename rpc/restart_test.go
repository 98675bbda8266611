package rpc_test

import (
	"path/filepath"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// With discovery by application, dubbo-go also needs the mapping and the metadata of its providers.
func TestApplicationRestartsWithoutNacos(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order", "payment"))
	w.registrationMode = dubbotest.Application
	w.startBlueAndGreen("payment")
	order, _ := w.startBlueAndGreen("order", "x.payment")
	w.awaitConverged(1, order)
	eventually.True(t, "the list is saved", func() bool {
		files, _ := filepath.Glob(filepath.Join(order.Cfg.Dir, "*.instances", "*.json"))
		return len(files) > 0
	})
	w.nacosServer.Refuse(true)
	defer w.nacosServer.Refuse(false)
	order.Kill()
	wantSticky(t, dubbotest.Start(t, order.Cfg).Call("x.payment", "", 20, 2))
}
