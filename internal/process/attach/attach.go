// Package attach registers the adapters that the program links, so that bluegreen.Start can set
// them up.
package attach

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// Adapter sets an adapter up in the process that host represents.
type Adapter func(host any) error

var (
	mu       sync.Mutex
	adapters = map[string]Adapter{}
)

// Register adds an adapter. Packages call it in their init functions. Host is an interface
// with the methods that the adapter needs; host.go in the root package has the available ones.
func Register[Host any](name string, setUp func(Host) error) {
	mu.Lock()
	defer mu.Unlock()
	adapters[name] = func(host any) error {
		h, ok := host.(Host)
		if !ok {
			return fmt.Errorf("adapter %s: %T lacks a method that the adapter needs", name, host)
		}
		return setUp(h)
	}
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
