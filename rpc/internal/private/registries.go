package private

import (
	"reflect"
	"sync"

	"dubbo.apache.org/dubbo-go/v3/cluster/directory"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/registry/protocol"
)

// Reference is a reference of dubbo-go in one registry.
type Reference struct {
	// RegistryURL describes the registry. Its SubURL describes the reference.
	RegistryURL *common.URL
	invokers    *sync.Map
}

// Providers returns the URLs of the instances that the reference knows now. It may be called concurrently.
func (r Reference) Providers() (urls []*common.URL) {
	for _, entry := range r.invokers.Range {
		if invoker, ok := entry.(base.Invoker); ok && invoker.GetURL() != nil {
			urls = append(urls, invoker.GetURL())
		}
	}
	return urls
}

// References returns the references that use a registry, in no order. dubbo-go lists them
// only as the receivers of closing notices, under the lock that this function takes.
func References() (all []Reference) {
	if !Library.IsKnown() {
		return nil
	}
	mu, byService := closingReceivers()
	mu.RLock()
	defer mu.RUnlock()
	for _, ofService := range *byService {
		for _, receiver := range ofService {
			node, _ := receiver.(common.Node)
			invokers := fieldPointer[*sync.Map](fieldByPath(reflect.ValueOf(receiver), "cacheInvokersMap"))
			if node != nil && invokers != nil && node.GetURL() != nil && node.GetURL().SubURL != nil {
				all = append(all, Reference{node.GetURL(), *invokers})
			}
		}
	}
	return all
}

// closingReceivers returns the receivers of closing notices by service, and their lock.
func closingReceivers() (*sync.RWMutex, *map[string]map[uintptr]directory.ClosingInstanceRemover) {
	receivers := reflect.ValueOf(graceful_shutdown.DefaultClosingDirectoryRegistry())
	return fieldPointer[sync.RWMutex](fieldByPath(receivers, "mu")),
		fieldPointer[map[string]map[uintptr]directory.ClosingInstanceRemover](fieldByPath(receivers, "removers"))
}

// registryMap returns a map of dubbo-go's registry protocol, or nil.
func registryMap(name string) *sync.Map {
	if entries := fieldPointer[*sync.Map](fieldByPath(reflect.ValueOf(protocol.GetProtocol()), name)); entries != nil {
		return *entries
	}
	return nil
}

// HasExports reports whether dubbo-go has exported a service to a registry.
func HasExports() bool {
	if Library.IsKnown() {
		for range registryMap("bounds").Range {
			return true
		}
	}
	return false
}

// ClearRegistries makes dubbo-go's registry protocol forget its registries and its exported services. Its own Destroy
// forgets the services only some seconds later.
func ClearRegistries() {
	if !Library.IsKnown() {
		return
	}
	for _, name := range []string{"registries", "bounds"} {
		if entries := registryMap(name); entries != nil {
			entries.Clear()
		}
	}
}
