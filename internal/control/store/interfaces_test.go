package store

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOpenWaitsForTheInterfacesOfAStartingProcess(t *testing.T) {
	for name, tt := range map[string]struct{ startsLate, exports bool }{
		"it starts before the publish": {false, true},
		"it starts after the publish":  {true, true},
		"the interface is removed":     {false, false},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				declare := func(boot string, in inventory.Inventory) {
					w.Clients[boot].AddPart(inventory.Section, sdk.SectionFunc(func() any { return in }))
					w.Clients[boot].Recheck()
				}
				orders := inventory.Inventory{Interfaces: map[string][]string{"shop.Orders": nil}}
				declare(w.startRelease(), inventory.Inventory{References: []string{"shop.Orders"}})
				declare("order-green-2", orders)
				if _, err := w.store.Close(w.ctx, "checkout", sdk.Blue); err != nil {
					t.Fatal(err)
				}
				boot, done := "order-blue-1", make(chan error, 1)
				if tt.startsLate {
					w.Stop(boot)
				}
				go func() {
					_, err := w.store.Open(w.ctx, "checkout", sdk.Blue)
					if err == nil {
						_, err = w.store.Share(w.ctx, "checkout", share(1, 1))
					}
					done <- err
				}()
				if tt.startsLate {
					<-time.After(time.Second)
					boot = w.start("order", sdk.Blue, "v2")
				}
				if !tt.exports {
					_ = mustFail[*transition.RuleError](t, <-done, "removed interface shop.Orders")
					return
				}
				<-time.After(5 * time.Second)
				declare(boot, orders)
				if err := <-done; err != nil {
					t.Error(err)
				}
			})
		})
	}
}
