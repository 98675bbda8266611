package rpc_test

import (
	"fmt"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The new code offers an interface that the old code does not have, and no longer offers another
// one. All processes converge, with two exceptions: new code that calls the removed interface, and,
// in application mode, a process that knows no other interface of a colour.
func TestReleaseThatAddsAndRemovesInterfaces(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t)
			w.registrationMode = mode
			ch := activeChannel("checkout", 1, 0, 1, "order", "gateway")
			ch.Stage.Blue = sdk.Registered
			w.publish(ch)
			order := func(color string, provide ...string) {
				cfg := w.config("order", color)
				cfg.Provide = provide
				w.launch(cfg)
			}
			order("green", "x.order", "x.old")
			order("blue", "x.order", "x.new")
			fresh, old := w.start("gateway", "blue", "x.new"), w.start("gateway", "green", "x.old")
			wrong := w.start("gateway", "blue", "x.old")
			alone := w.start("desk", "", "x.new")
			cfg := w.config("shop", "", "x.order", "x.new", "x.old")
			cfg.Provide = nil
			outside := w.launch(cfg)
			eventually.True(t, "who calls a dropped interface is told", func() bool {
				return fmt.Sprint(wrong.State().Channels[0].Blind) == "[order/blue]"
			})
			w.awaitConverged(1, fresh, old, outside)
			if mode == dubbotest.Interface {
				w.awaitConverged(1, alone)
			} else if got := alone.State().Channels[0].Blind; fmt.Sprint(got) != "[order/green]" {
				t.Errorf("who knows only a new interface is blind to %v, want order/green", got)
			}
			if got := wrong.State().Channels[0].Blind; fmt.Sprint(got) != "[order/blue]" {
				t.Errorf("new code that calls a dropped interface is blind to %v, want order/blue", got)
			}
		})
	}
}
