package registry

import (
	"maps"
	"slices"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// minFailedProbes keeps a provider that has just ended out of the report.
	minFailedProbes = 2
	// maxUnreachableServices limits the section of the report.
	maxUnreachableServices = 16
)

// presenceProbes finds out whether this process could ask its providers, before Nacos loses one. It connects to one
// instance of each service, until that succeeds once.
type presenceProbes struct {
	reportOnce sync.Once

	mu        sync.Mutex
	byService map[string]*presenceProbe
}

type presenceProbe struct {
	isRunning, hasSucceeded bool
	failures                int
	address                 string // of the last attempt
}

// probe connects to the presence port of one of the instances, in the background.
func (h *presenceHost) probe(instances []model.Instance) {
	for _, in := range instances {
		endpoint, hasPort := presence.EndpointOf(in.Ip, in.Metadata)
		if service := in.Metadata[KeyService]; hasPort && in.Enable && service != "" && h.probes.begin(service) {
			h.watcher.Probe(endpoint, func(err error) { h.recordProbe(service, endpoint.Address(), err) })
		}
	}
}

// begin reports whether the service needs a probe now.
func (p *presenceProbes) begin(service string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byService == nil {
		p.byService = map[string]*presenceProbe{}
	}
	if p.byService[service] == nil {
		p.byService[service] = &presenceProbe{}
	}
	state := p.byService[service]
	isDue := !state.isRunning && !state.hasSucceeded
	state.isRunning = state.isRunning || isDue
	return isDue
}

func (h *presenceHost) recordProbe(service, address string, err error) {
	p := &h.probes
	p.mu.Lock()
	state := p.byService[service]
	state.isRunning, state.hasSucceeded = false, err == nil
	if err != nil {
		state.failures, state.address = state.failures+1, address
	}
	failures := state.failures
	p.mu.Unlock()
	if failures < minFailedProbes {
		return
	}
	if failures == minFailedProbes && err != nil {
		h.client.Logger().Warn("bluegreen: cannot reach the presence port of a provider, so this process will drop it if Nacos loses it; set "+
			envPresencePort+" there to a port that callers reach", "service", service, "error", err)
	}
	p.reportOnce.Do(func() { h.client.AddPart(presence.UnreachableSection, sdk.SectionFunc(p.section)) })
	h.client.Recheck()
}

func (p *presenceProbes) section() any {
	p.mu.Lock()
	defer p.mu.Unlock()
	addresses := map[string]string{}
	for _, service := range slices.Sorted(maps.Keys(p.byService)) {
		if state := p.byService[service]; !state.hasSucceeded && state.failures >= minFailedProbes && len(addresses) < maxUnreachableServices {
			addresses[service] = state.address
		}
	}
	return addresses
}
