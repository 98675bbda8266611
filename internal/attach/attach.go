// Package attach registers the adapters that the program links, so that bluegreen.Start can set
// them up.
package attach

import (
	"maps"
	"slices"
	"sync"

	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Host is the process in which an adapter is set up.
type Host interface {
	Tracer() *tracing.Tracer
	// FoundNacos receives the Nacos from the configuration of the adapter's framework. It returns
	// this configuration with settings from the environment, such as TLS. Only the first call
	// determines the Nacos that contains the rules.
	FoundNacos(nacos.Config) (nacos.Config, error)
	// Fail stops the process in the right order, with an error.
	Fail(error)
}

// Adapter is the function that sets an adapter up.
type Adapter func(Host) error

var (
	mu       sync.Mutex
	adapters = map[string]Adapter{}
)

// Register adds an adapter. Packages call it in their init functions.
func Register(name string, a Adapter) {
	mu.Lock()
	defer mu.Unlock()
	adapters[name] = a
}

// All returns the adapters, sorted by name.
func All() (all []Adapter) {
	mu.Lock()
	defer mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(adapters)) {
		all = append(all, adapters[name])
	}
	return all
}
