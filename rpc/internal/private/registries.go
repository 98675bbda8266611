package private

import (
	"reflect"
	"sync"

	"dubbo.apache.org/dubbo-go/v3/cluster/directory"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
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
	receivers := reflect.ValueOf(graceful_shutdown.DefaultClosingDirectoryRegistry())
	mu := fieldPointer[sync.RWMutex](fieldByPath(receivers, "mu"))
	byService := fieldPointer[map[string]map[uintptr]directory.ClosingInstanceRemover](fieldByPath(receivers, "removers"))
	if mu == nil || byService == nil {
		return nil
	}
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

// ClearRegistries makes dubbo-go's registry protocol forget its registries and its exported services. Its own Destroy
// forgets the services only some seconds later.
func ClearRegistries(registryProtocol base.Protocol) {
	if !Library.IsKnown() {
		return
	}
	for _, name := range []string{"registries", "bounds"} {
		if entries := fieldPointer[*sync.Map](fieldByPath(reflect.ValueOf(registryProtocol), name)); entries != nil && *entries != nil {
			(*entries).Clear()
		}
	}
}
