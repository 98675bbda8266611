package main

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

// sdkCounters collects the counters of the SDK in all children, including those that have ended. The
// zero value is ready to use; its methods may be called concurrently.
type sdkCounters struct {
	mu        sync.Mutex
	crossings map[*process]map[string]int64
	writeLog  []tally.RegistryWrite
}

// add adds the counters of an event. It reports whether the crossings have changed.
func (c *sdkCounters) add(p *process, e event) bool {
	if e.Crossings == nil && e.Writes == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range e.Writes {
		c.writeLog = append(c.writeLog, tally.RegistryWrite{At: time.UnixMicro(t), Record: p.name()})
	}
	if e.Crossings == nil {
		return false
	}
	if c.crossings == nil {
		c.crossings = map[*process]map[string]int64{}
	}
	c.crossings[p] = e.Crossings
	return true
}

// crossingsByReason returns the sum of the crossings by reason.
func (c *sdkCounters) crossingsByReason() map[string]int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	sum := map[string]int64{}
	for byReason := range maps.Values(c.crossings) {
		for reason, n := range byReason {
			sum[reason] += n
		}
	}
	return sum
}

func (c *sdkCounters) registryWrites() []tally.RegistryWrite {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.writeLog)
}
