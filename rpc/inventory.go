package rpc

import (
	"maps"
	"slices"
	"sync"

	"dubbo.apache.org/dubbo-go/v3/common"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
)

// providedInterfaces has the interfaces that the process provides. Its methods may be called concurrently.
type providedInterfaces struct {
	mu      sync.Mutex
	methods map[string][]string // by interface
}

func (o *providedInterfaces) add(url *common.URL) {
	methods := slices.DeleteFunc(slices.Sorted(slices.Values(url.Methods)), func(name string) bool { return name == "" })
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.methods == nil {
		o.methods = map[string][]string{}
	}
	o.methods[interfaceName(url)] = slices.Compact(methods)
}

func (o *providedInterfaces) inventory() inventory.Inventory {
	o.mu.Lock()
	defer o.mu.Unlock()
	return inventory.Inventory{Interfaces: maps.Clone(o.methods)}
}

// inventory returns the interfaces that the process calls through a registry.
func (f *routerFactory) inventory() (in inventory.Inventory) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.registryRouters {
		in.References = append(in.References, interfaceName(r.url.SubURL))
	}
	slices.Sort(in.References)
	in.References = slices.Compact(in.References)
	return in
}

// unresolvedReferences returns the section with the references for which no registry has a provider.
func (f *routerFactory) unresolvedReferences() any {
	f.mu.Lock()
	routers := slices.Clone(f.registryRouters)
	f.mu.Unlock()
	hasProvider := map[inventory.Reference]bool{}
	for _, r := range routers {
		reference, v := inventory.Reference{Name: interfaceName(r.url.SubURL)}, r.view()
		hasProvider[reference] = hasProvider[reference] || v != nil && len(v.All()) > 0
	}
	return inventory.Unresolved(hasProvider)
}

func interfaceName(url *common.URL) string { return inventory.InterfaceName(url.ColonSeparatedKey()) }
