package bluegreen

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// newUndecidedApp returns a blue process of order that does not know the location of its rules yet.
func newUndecidedApp(t *testing.T, opts ...sdk.Option) *App {
	t.Helper()
	a := &App{nacosConn: newNacosConnection(), ctx: t.Context(), stopLimit: DefaultStopLimit}
	a.locator.app, a.locator.timeout = a, eventually.Limit
	var err error
	a.client, err = sdk.NewClient(sdk.Identity{Service: "order", Color: sdk.Blue, Boot: "b"}, a.nacosConn, append(opts, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))...)
	if err != nil {
		t.Fatal(err)
	}
	a.nacosConn.log = a.client.Logger()
	a.client.OnShutdown(sdk.StopClients, "nacos", a.nacosConn.close)
	t.Cleanup(func() { _ = a.Stop() })
	return a
}

// plant puts a channel of the service, or a report for "peer", into a namespace.
func plant(t *testing.T, server *devstack.Server, namespace, what string) {
	t.Helper()
	n, err := nacos.Open(nacos.Config{Address: server.Addr(), Namespace: namespace})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close(context.Background()) })
	if what == "peer" {
		if err := n.Report(t.Context(), sdk.Report{Identity: sdk.Identity{Service: "order", Boot: namespace}}); err != nil {
			t.Fatal(err)
		}
		eventually.True(t, "the report is visible", func() bool {
			peers, _ := n.Peers(t.Context(), "order")
			return len(peers) > 0
		})
		return
	}
	ch := &sdk.Channel{APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Idle, Services: []string{what}, Stage: sdk.Both(sdk.Full), Share: sdk.Both(1)}
	document, err := ch.Document()
	index, _ := sdk.Render(&sdk.Index{APIVersion: sdk.APIVersion, Revision: 1, Channels: map[string]int64{"shop": 1}})
	space := server.Namespace(namespace)
	if err := errors.Join(err, space.Publish(sdk.Group, sdk.ChannelDataID("shop"), document), space.Publish(sdk.Group, catalog.Index, index)); err != nil {
		t.Fatal(err)
	}
}

func TestLocatorJoinsThePeersAndRulesOfItsService(t *testing.T) {
	for name, c := range map[string]struct {
		registries, variable string
		later                string   // the registry of a later reference
		planted              []string // namespace:what
		want                 string   // "": it waits for further registries
		isAmbiguous          bool
	}{
		"no evidence":                  {registries: "base shop", want: "base", isAmbiguous: true},
		"any channel":                  {registries: "base shop", planted: []string{"shop:stock"}, want: "shop", isAmbiguous: true},
		"its channel":                  {registries: "base shop", planted: []string{"base:stock", "shop:order"}, want: "shop", isAmbiguous: true},
		"peers before channels":        {registries: "base shop", planted: []string{"base:order", "shop:peer"}, want: "shop", isAmbiguous: true},
		"peers on both sides":          {registries: "base shop", planted: []string{"base:peer", "shop:peer", "shop:order"}, want: "shop", isAmbiguous: true},
		"the variable":                 {registries: "base shop", variable: "shop", planted: []string{"base:peer", "shop:order"}, want: "shop"},
		"one with its channel":         {registries: "shop", planted: []string{"shop:order"}, want: "shop"},
		"a later reference with peers": {registries: "test", later: "live", planted: []string{"test:order", "live:order", "live:peer"}, want: "test", isAmbiguous: true},
		"the variable and a later one": {registries: "base", later: "shop", variable: "shop", planted: []string{"shop:order"}, want: "shop"},
		"one of another team":          {registries: "base", planted: []string{"base:stock"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(nacos.EnvAddress, "")
			t.Setenv(nacos.EnvNamespace, c.variable)
			server := devstack.RunT(t)
			for _, item := range c.planted {
				namespace, what, _ := strings.Cut(item, ":")
				plant(t, server, namespace, what)
			}
			var registries []nacos.Config
			for namespace := range strings.FieldsSeq(c.registries) {
				registries = append(registries, nacos.Config{Address: server.Addr(), Namespace: namespace})
			}
			a := newUndecidedApp(t)
			if c.later != "" {
				a.locator.addRegistry(nacos.Config{Address: server.Addr(), Namespace: c.later})
			}
			hasChosen, err := a.locator.choose(registries, true)
			if got := a.nacosConn.config.Namespace; err != nil || got != c.want || hasChosen != (c.want != "") {
				t.Fatalf("got %q, %t, %v; want %q", got, hasChosen, err, c.want)
			}
			report := a.client.State()
			if choices, _ := sdk.ReadSections[inventory.RulesChoice](&report, inventory.RulesChoiceSection); (len(choices) > 0) != c.isAmbiguous {
				t.Errorf("got the report %v, want a choice: %t", choices, c.isAmbiguous)
			}
		})
	}
}
