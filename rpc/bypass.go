package rpc

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Causes of [ErrNotOwned] that need no details.
var (
	errEarlyServer     = fmt.Errorf("%w: a server of dubbo-go has registered before bluegreen.Start; start the SDK first", ErrNotOwned)
	errNoRegistration  = fmt.Errorf("%w: no registration has reached the SDK; look for an earlier error in the log", ErrNotOwned)
	errNoNacosRegistry = fmt.Errorf("%w: dubbo-go registers in no Nacos; give it a Nacos registry", ErrNotOwned)
)

// probeName is the name of a service that only the SDK's naming client answers for. It does so without a request.
const probeName = "bluegreen.ownership"

// bypassCheck finds out whether the registries of dubbo-go really use the SDK's naming clients. Neither a start nor an
// outage of Nacos changes its result. Its methods may be called concurrently.
type bypassCheck struct {
	mu         iolock.Lock // held during a probe, which is a request if it bypasses the SDK
	isOwned    map[dubboregistry.Registry]bool
	hasArrived atomic.Bool // the current probe

	hasNacos, hasOther atomic.Bool // a service was exported to such a registry

	once  sync.Once
	cause atomic.Pointer[error] // why a registration has bypassed the SDK
}

// receive reports whether a request for the instances of a service is a probe.
func (b *bypassCheck) receive(service string) bool {
	isProbe := strings.Contains(service, probeName)
	if isProbe {
		b.hasArrived.Store(true)
	}
	return isProbe
}

// isBypassed reports whether dubbo-go's registry at url has a naming client of its own. It asks each registry once.
func (b *bypassCheck) isBypassed(url *common.URL) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range dubboRegistries() {
		if own := r.GetURL(); !isNacos(own) || own.PrimitiveURL != url.PrimitiveURL || usedRegistryAt(own).namespace != usedRegistryAt(url).namespace {
			continue
		}
		if _, isKnown := b.isOwned[r]; !isKnown {
			if b.isOwned == nil {
				b.isOwned = map[dubboregistry.Registry]bool{}
			}
			b.isOwned[r] = b.probe(r)
		}
		return !b.isOwned[r]
	}
	return false
}

// probe asks a registry for the instances of [probeName], and reports whether the SDK has received the question.
func (b *bypassCheck) probe(r dubboregistry.Registry) bool {
	b.hasArrived.Store(false)
	if byApplication, ok := r.(interface {
		GetServiceDiscovery() dubboregistry.ServiceDiscovery
	}); ok {
		byApplication.GetServiceDiscovery().GetInstances(probeName)
	} else {
		_ = r.LoadSubscribeInstances(common.NewURLWithOptions(common.WithInterface(probeName)), ignoredEvents{}) // only the arrival counts
	}
	return b.hasArrived.Load()
}

// ignoredEvents is a dubboregistry.NotifyListener that does nothing.
type ignoredEvents struct{}

func (ignoredEvents) Notify(*dubboregistry.ServiceEvent)              {}
func (ignoredEvents) NotifyAll([]*dubboregistry.ServiceEvent, func()) {}

// causeOfBypass returns why dubbo-go has a naming client of its own for the registry at url, and what helps.
func (in *Installed) causeOfBypass(url *common.URL) string {
	used := usedRegistryAt(url)
	if in.connectionOf(registryFromURL(url)) != nil {
		return fmt.Sprintf("this version of dubbo-go has not taken the SDK's connection to %s; use the version that the SDK requires", used)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	var given []string
	for _, c := range in.connections {
		given = append(given, usedRegistry{address: c.registry.Address, namespace: c.registry.Namespace}.String())
	}
	return fmt.Sprintf("dubbo-go uses %s, but Install got %s; give Install exactly the address and the namespace of each registry", used, strings.Join(given, ", "))
}

// checkCallerRegistry logs an error if a reference has a registry without the SDK, once. The reference still works.
func (in *Installed) checkCallerRegistry(url *common.URL) {
	if in.bypass.isBypassed(url) && in.routers.classifier.isNewWarning("not owned", usedRegistryAt(url).String()) {
		in.tracer.Client().Logger().Error("bluegreen: a dubbo-go client reads its providers past the SDK, so its calls can miss their colour: " + in.causeOfBypass(url))
	}
}

// recordExport notes the kind of registry to which dubbo-go is about to export a service.
func (b *bypassCheck) recordExport(url *common.URL) {
	if isNacos(url) {
		b.hasNacos.Store(true)
	} else {
		b.hasOther.Store(true)
	}
}

// checkProviderRegistry reports a service that dubbo-go has exported to a Nacos without the SDK.
func (in *Installed) checkProviderRegistry(url *common.URL) {
	if in.bypass.isBypassed(url) {
		in.reportBypass(fmt.Errorf("%w: %s", ErrNotOwned, in.causeOfBypass(url)))
	}
}

// reportBypass puts the first cause into the log and the report of the process.
func (in *Installed) reportBypass(cause error) {
	in.bypass.once.Do(func() {
		in.bypass.cause.Store(&cause)
		client := in.tracer.Client()
		client.Logger().Error("bluegreen: " + cause.Error())
		client.AddPart(inventory.BypassSection, sdk.SectionFunc(func() any { return inventory.Bypass(cause) }))
	})
}

// registrationDeadline is the time after the first export within which a registration must have passed
// through the SDK's naming client.
const registrationDeadline = 10 * time.Second

// checkRegistration logs a missing registration, unless its cause is in the log already.
func (in *Installed) checkRegistration() {
	switch err := in.Verify(); {
	case err == nil, in.isInTest && in.isStopping.Load(), in.bypass.cause.Load() != nil, in.registrations.listeners.Failure() != nil:
	case in.metadataWriter.IsWriting():
		time.AfterFunc(registrationDeadline, in.checkRegistration)
	case in.bypass.hasOther.Load() && !in.bypass.hasNacos.Load():
		in.reportBypass(errNoNacosRegistry)
	default:
		in.tracer.Client().Logger().Error("bluegreen: " + err.Error())
		in.tracer.Client().Recheck()
	}
}

// Verify checks that the SDK controls the registrations of this process. It returns nil if the
// process offers no services.
//
// It returns [ErrNotOwned] with the cause if dubbo-go has registered past the SDK, or if no registration has
// passed through the SDK. It returns [ErrSimplified] if a registry drops the SDK's keys, and another error if a
// server cannot listen.
//
// dubbo-go registers a moment after the server starts to listen, and Verify returns an error until
// then: repeat the call for some seconds. If the error remains, a release cannot drain this
// process.
func (in *Installed) Verify() error {
	if cause := in.bypass.cause.Load(); cause != nil {
		return *cause
	}
	if in.exportedServices.Load() == 0 {
		return nil
	}
	if err := in.registrations.listeners.Failure(); err != nil {
		return err
	}
	for _, n := range in.Naming() {
		if n.Status().Writes > 0 {
			return nil
		}
	}
	if err := in.rejectSimplifiedRegistry(); err != nil {
		return err
	}
	return errNoRegistration
}
