package rpc

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc/internal/private"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// earlyClientInterval is the time between two checks of the providers of early clients.
const earlyClientInterval = 2 * time.Second

// earlyClients names the references that dubbo-go has created before the adapter. They have none of the SDK's
// extensions, so their calls ignore the colour.
type earlyClients struct {
	client     *sdk.Client
	references []private.Reference // sorted by interface
	found      atomic.Pointer[[]inventory.EarlyClient]
	isLogged   map[inventory.EarlyClient]bool
}

// watchEarlyClients reports the services that the existing references call, until the client stops. It returns these
// references.
func watchEarlyClients(client *sdk.Client) []private.Reference {
	e := &earlyClients{client: client, references: private.References(), isLogged: map[inventory.EarlyClient]bool{}}
	if len(e.references) == 0 {
		return nil
	}
	slices.SortFunc(e.references, func(a, b private.Reference) int {
		return cmp.Or(cmp.Compare(a.RegistryURL.SubURL.Service(), b.RegistryURL.SubURL.Service()), cmp.Compare(a.RegistryURL.PrimitiveURL, b.RegistryURL.PrimitiveURL))
	})
	e.found.Store(new([]inventory.EarlyClient))
	client.AddPart(inventory.EarlyClientsSection, sdk.SectionFunc(func() any { return inventory.EarlyClients(*e.found.Load()) }))
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for e.check(); pause.For(ctx, earlyClientInterval); {
			e.check()
		}
	})
	client.OnShutdown(sdk.StopClients, "early clients", func(context.Context) error {
		cancel()
		running.Wait()
		return nil
	})
	return e.references
}

// check adds the services of the current providers to the report, and logs those that belong to a channel.
func (e *earlyClients) check() {
	before := *e.found.Load()
	found := slices.Clip(before)
	for _, r := range e.references {
		for _, provider := range r.Providers() {
			c := inventory.EarlyClient{Interface: r.RegistryURL.SubURL.Service(), Service: serviceOfProvider(provider, r.RegistryURL.SubURL)}
			if c.Service != "" && !slices.Contains(found, c) {
				found = append(found, c)
			}
		}
	}
	if len(found) > len(before) {
		e.found.Store(&found)
		e.client.Recheck()
	}
	for _, c := range found {
		if !e.isLogged[c] && slices.ContainsFunc(e.client.Rules().Channels(), func(ch *sdk.Channel) bool { return ch.Has(c.Service) }) {
			e.isLogged[c] = true
			e.client.Logger().Error("bluegreen: a dubbo-go client was created before bluegreen.Start, such as in init(), so its calls ignore the colour; create it after Start",
				"interface", c.Interface, "service", c.Service)
		}
	}
}

// serviceOfProvider returns the service of an instance, or "". dubbo-go fills in the caller's application for an
// instance that names none.
func serviceOfProvider(provider, reference *common.URL) string {
	application := provider.GetParam(constant.ApplicationKey, "")
	if application == reference.GetParam(constant.ApplicationKey, "") {
		application = ""
	}
	return provider.GetParam(registry.KeyService, application)
}
