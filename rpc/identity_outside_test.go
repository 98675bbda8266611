package rpc_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// For instances without the SDK, an external tool such as `bluegreen registry guard` can write a
// colour into the metadata. The instances then have this colour for all callers: dubbo-go passes
// the metadata to callers by interface, but not to callers by application.
func TestColorSetByExternalTool(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, mode := range []string{dubbotest.Interface, dubbotest.Application} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, activeChannel("checkout", 1, 1, 0, "order"))
			w.registrationMode = mode
			record := "order"
			if mode == dubbotest.Interface {
				record = "providers:x.order::"
			}
			api, err := guard.NewAdmin(guard.AdminConfig{Addresses: []string{w.nacosServer.Addr()}})
			if err != nil {
				t.Fatal(err)
			}
			edit := func(n *dubbotest.Node, metadata map[string]string) {
				t.Helper()
				e := guard.Edit{IP: "127.0.0.1", Port: n.Cfg.Port, Enabled: true, Weight: 1, Metadata: metadata}
				if err := api.Edit(t.Context(), "", record, e); err != nil {
					t.Fatal(err)
				}
			}
			cfg := w.config("order", "")
			cfg.WithoutSDK, cfg.Version = true, "a"
			a := w.launch(cfg)
			cfg.Version = "b"
			b := w.launch(cfg)
			gateway := w.start("gateway", "", "x.order")
			awaitReachable(t, gateway, "x.order")
			awaitVersions(t, gateway, "a", "b")
			edit(a, map[string]string{registry.KeyService: "order", registry.KeyColor: "blue"})
			edit(b, map[string]string{registry.KeyService: "order", registry.KeyColor: "green"})
			w.awaitConverged(1, gateway)
			awaitVersions(t, gateway, "a")
			if s := gateway.State().Sights; len(s.Uncoloured) > 0 {
				t.Errorf("the caller reports %v without a colour", s.Uncoloured)
			}
			edit(a, nil)
			edit(b, nil)
			eventually.True(t, "they have no colour any more", func() bool { return len(gateway.State().Uncoloured) == 2 })
			awaitVersions(t, gateway, "a", "b")
		})
	}
}

// awaitVersions makes calls until exactly the wanted versions of order respond.
func awaitVersions(t *testing.T, caller *dubbotest.Node, want ...string) {
	t.Helper()
	eventually.True(t, fmt.Sprintf("order's versions %v answer", want), func() bool {
		r := caller.Call("x.order", "", 30, 2)
		if len(r.Errors) > 0 {
			t.Fatalf("%v", r.Errors)
		}
		var who []string
		for reply := range r.Replies {
			who = append(who, reply[strings.LastIndexByte(reply, '/')+1:])
		}
		slices.Sort(who)
		return slices.Equal(who, want)
	})
}

// newOperatorStore returns the operator's side of the Nacos.
func (w *testRegistry) newOperatorStore() (s *store.Store, warnings func() string) {
	w.t.Helper()
	n, err := nacos.Open(nacos.Config{Address: w.nacosServer.Addr(), CacheDir: tempdir.New(w.t), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = n.Close(ctx)
	})
	var mu sync.Mutex
	var reported []string
	s = store.New(n, store.WithPoll(50*time.Millisecond), store.WithSettle(300*time.Millisecond), store.WithQuiet(300*time.Millisecond),
		store.WithTimeout(time.Minute), store.WithObserver(func(e store.Event) {
			mu.Lock()
			defer mu.Unlock()
			if warned, ok := e.(store.Warned); ok {
				reported = append(reported, warned.String())
			}
		}))
	return s, func() string {
		mu.Lock()
		defer mu.Unlock()
		return strings.Join(reported, "\n")
	}
}

// If two services offer one interface, only one of them can be released at a time. A caller that
// sees both reports this, and the second channel is refused.
func TestInterfaceOfTwoChannels(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	for _, app := range []string{"order", "stock"} {
		for _, color := range []string{"blue", "green"} {
			cfg := w.config(app, color)
			cfg.Provide, cfg.PollMs = []string{"x.shared"}, 500
			w.launch(cfg)
		}
	}
	cfg := w.config("gateway", "", "x.shared")
	cfg.PollMs = 500
	gateway := w.launch(cfg)
	control, warnings := w.newOperatorStore()
	for channel, service := range map[string]string{"checkout": "order", "goods": "stock"} {
		if _, err := control.Create(t.Context(), channel, []string{service}); err != nil {
			t.Fatal(err)
		}
	}
	eventually.True(t, "the caller reports both services", func() bool { return slices.Equal(gateway.State().Shared, []string{"order,stock"}) })
	if _, err := control.Activate(t.Context(), "checkout", sdk.Release{ID: "r1"}); err != nil {
		t.Fatal(err)
	}
	_, err := control.Activate(t.Context(), "goods", sdk.Release{ID: "r2"})
	refused, ok := errors.AsType[*transition.RuleError](err)
	if !ok || refused.Rule != transition.RuleS3 || refused.Channel != "goods" {
		t.Fatalf("second channel: %v, want it refused", err)
	}
	for _, word := range []string{"order and stock", "channel checkout", "reported by process gateway:"} {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%q does not say %q", err, word)
		}
	}
	if ix, err := control.Index(t.Context()); err != nil || ix.Owners["stock"] != "" {
		t.Errorf("the refused channel has claimed stock, or %v", err)
	}
	wantCalls(t, gateway, "x.shared", "order/blue", "order/green")
	if n := gateway.Crossings("", "ambiguous"); n > 0 {
		t.Errorf("%d calls kept to no colour", n)
	}

	if _, err := control.With(store.WithForce(true)).Activate(t.Context(), "goods", sdk.Release{ID: "r2"}); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(warnings(), "order and stock") {
		t.Errorf("forced, and warned of %q", warnings())
	}
	wantCalls(t, gateway, "x.shared", "order/blue", "order/green", "stock/blue", "stock/green")
	if gateway.Crossings("", "ambiguous") == 0 {
		t.Error("calls that keep to no colour were not counted")
	}
}
