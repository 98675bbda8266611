// Defect: by application, dubbo-go v3.3.3 reads once which applications provide an interface, and then
// relies on pushes. A caller that starts before the first provider, or while Nacos is down, can miss the
// push. It then finds no provider for up to 5 minutes.
//
// Workaround: the mapping is read again until it names an application.
//
// Obsolete when: serviceDiscoveryRegistry repeats findMappedServices after an error.

package workaround

import (
	"fmt"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/metadata/mapping"
	"dubbo.apache.org/dubbo-go/v3/registry"
	gxset "github.com/dubbogo/gost/container/set"

	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// mappingPollBackoff spaces the reads of a mapping without applications.
var mappingPollBackoff = backoff.Policy{First: time.Second, Max: 30 * time.Second}

// Get returns the applications that provide the interface of the URL. If there are none, the listener gets
// them later.
func (m retryingMapping) Get(url *common.URL, listener mapping.MappingListener) (*gxset.HashSet, error) {
	applications, err := m.ServiceNameMapping.Get(url, listener)
	if listener != nil && !hasApplications(applications) {
		go m.awaitApplications(url.Clone(), listener, m.blockReadinessInOutage(url.Service()))
	}
	return applications, err
}

// blockReadinessInOutage keeps a process that has not reached Nacos from being ready, until unblock is called.
// Without the mapping, dubbo-go subscribes to nothing, so the naming client does not know that a list is missing.
func (m retryingMapping) blockReadinessInOutage(iface string) (unblock func()) {
	var isUnblocked atomic.Bool
	if !m.hasReachedNacos() {
		m.client.Process().Readiness.AddForStart(func() error {
			if isUnblocked.Load() {
				return nil
			}
			return fmt.Errorf("no provider of %s is known, because Nacos has not answered", iface)
		})
	}
	return func() { isUnblocked.Store(true) }
}

// hasReachedNacos asks the SDK's client, because the errors of dubbo-go do not tell an outage from an empty mapping.
func (m retryingMapping) hasReachedNacos() bool { return m.client.Rules().Origin() == sdk.FromSource }

func hasApplications(set *gxset.HashSet) bool { return set != nil && !set.Empty() }

// awaitApplications polls until the mapping names an application or the process stops. The listener ignores
// applications that a push has already delivered.
func (m retryingMapping) awaitApplications(url *common.URL, listener mapping.MappingListener, unblock func()) {
	defer unblock()
	wasReachable := false
	for delays := mappingPollBackoff.Start(); pause.For(m.ctx, delays.Next()); {
		applications, _ := m.ServiceNameMapping.Get(url, nil) // an empty mapping is an error too
		if hasApplications(applications) && listener.OnEvent(registry.NewServiceMappingChangedEvent(url.ServiceKey(), applications)) == nil {
			return
		}
		if wasReachable { // dubbo-go has had one interval to reconnect too, so the mapping is really empty
			unblock()
		}
		wasReachable = m.hasReachedNacos()
	}
}
