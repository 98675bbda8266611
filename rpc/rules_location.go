package rpc

import (
	"cmp"
	"errors"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/rpc/internal/settings"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// This file collects the registries among which the process looks for its rules: those in which it registers, and
// those of its first reference. A later reference may lead into another environment, whose rules and jobs the process
// must not share. dubbo-go visits registries in the order of a map, so their IDs give the order.
//
// The first reference decides at once if it has several registries, if a channel in its registry lists the service,
// or if the process has no colour. Otherwise the process waits for its server to register, see registrySearchLimit.
// That time begins before Serve if bggrpc or bghttp must register a server or make a call.

const (
	// registrySearchLimit is how long a process waits after its warm-up for its server to show further registries.
	registrySearchLimit = 3 * time.Second
	// warmUpLimit ends the search in a program that does not call Serve.
	warmUpLimit = time.Minute
)

// metadataReportProtocols are the kinds of dubbo-go's metadata reports.
var metadataReportProtocols = []string{constant.NacosKey, constant.ZookeeperKey, constant.EtcdV3Key}

// knownRegistry is a Nacos registry that may have the rules.
type knownRegistry struct {
	Registry
	id  string // in dubbo-go's configuration
	use registryUse
}

// registryUse orders the registries. The lowest one has the rules, unless Nacos shows otherwise.
type registryUse int

const (
	defaultOfProvider registryUse = iota // the only registry in the provider's settings
	usedByService
	usedByReference
)

func compareRegistries(a, b knownRegistry) int {
	return cmp.Or(cmp.Compare(a.use, b.use), cmp.Compare(a.id, b.id), cmp.Compare(a.Address, b.Address), cmp.Compare(a.Namespace, b.Namespace))
}

// rulesSearch has the registries that count for the location of the rules.
type rulesSearch struct {
	ofServices        []knownRegistry
	ofReference       []knownRegistry
	referenceID       string // of ofReference in the configuration file
	hasFirstReference bool   // no further reference can replace ofReference
}

// addReference receives a registry of a reference. It reports whether the process should compare the registries now.
func (s *rulesSearch) addReference(url *common.URL) (isDue bool) {
	if s.hasFirstReference {
		return false
	}
	id, isFirst := placeInFile(url.SubURL)
	if isFirst || s.ofReference == nil || id < s.referenceID {
		s.ofReference, s.referenceID, s.hasFirstReference = registriesOfReference(url), id, isFirst
	}
	return isFirst && s.ofServices == nil
}

// addService receives a registry of a service. It reports whether the server has no other registry.
func (s *rulesSearch) addService(url *common.URL) (isDue bool) {
	r := knownRegistry{registryFromURL(url), url.GetParam(constant.RegistryIdKey, ""), defaultOfProvider}
	if url.SubURL != nil {
		attribute, _ := url.SubURL.GetAttribute(constant.ProviderConfigKey)
		if provider, _ := attribute.(*global.ProviderConfig); provider != nil && strings.Join(provider.RegistryIDs, ",") != r.id {
			r.use = usedByService
		}
	}
	s.ofServices = append(s.ofServices, r)
	return r.use == defaultOfProvider
}

// registries returns the registries in their order.
func (s *rulesSearch) registries() []knownRegistry {
	return slices.SortedFunc(slices.Values(slices.Concat(s.ofServices, s.ofReference)), compareRegistries)
}

// placeInFile returns the ID of a reference in the configuration file, and whether it has the registries of the file's
// first reference. dubbo.Load creates references in the order of a map. A reference that no file lists counts as the
// first one.
func placeInFile(reference *common.URL) (id string, isFirst bool) {
	if reference == nil {
		return "", true
	}
	attribute, _ := reference.GetAttribute(constant.ConsumerConfigKey)
	consumer, _ := attribute.(*global.ConsumerConfig)
	if consumer == nil {
		return "", true
	}
	var first *global.ReferenceConfig
	for _, id := range slices.Sorted(maps.Keys(consumer.References)) {
		r := consumer.References[id]
		if r == nil || r.URL != "" {
			continue
		}
		first = cmp.Or(first, r)
		if r.InterfaceName == reference.GetParam(constant.InterfaceKey, "") || id == reference.GetParam(constant.BeanNameKey, "") {
			return id, slices.Equal(r.RegistryIDs, first.RegistryIDs)
		}
	}
	return "", true
}

// registriesOfReference returns the registry in url, and the other Nacos registries of the same reference.
func registriesOfReference(url *common.URL) []knownRegistry {
	own := url.GetParam(constant.RegistryIdKey, "")
	all := []knownRegistry{{registryFromURL(url), own, usedByReference}}
	if url.SubURL == nil {
		return all
	}
	attribute, _ := url.SubURL.GetAttribute(constant.RegistriesConfigKey)
	configs, _ := attribute.(map[string]*global.RegistryConfig)
	for _, u := range configuredRegistries(url.SubURL) {
		if u.id != own {
			all = append(all, knownRegistry{Registry(settings.FromConfig(configs[u.id])), u.id, usedByReference})
		}
	}
	return all
}

// prepareSearch makes the search end when a server has exported all services of the program. dubbo-go then initialises
// its internal services.
func (f *registryInterceptor) prepareSearch() {
	server.SetProviderServices(&server.InternalService{Name: extensionName, Init: func(*server.ServiceOptions) (*server.ServiceDefinition, bool) {
		f.endSearch()
		f.hasExportedAll.Store(true)
		return nil, false
	}})
	for _, protocol := range metadataReportProtocols {
		if inner := extension.GetMetadataReportFactory(protocol); inner != nil {
			extension.SetMetadataReportFactory(protocol, func() report.MetadataReportFactory {
				f.noticeServer()
				return inner
			})
		}
	}
	checks := f.adapter.tracer.Client().Process().Readiness
	checks.AddForStart(f.checkSearch)
	checks.Add(f.checkProvider)
	for _, r := range f.adapter.earlyReferences {
		if isNacos(r.RegistryURL) {
			checks.AfterWarmUp(func() { time.AfterFunc(registrySearchLimit, func() { f.searchInEarlyReference(r.RegistryURL) }) })
			break
		}
	}
}

// searchInEarlyReference looks for the rules in the registries of a reference from before the adapter, if dubbo-go has
// shown no other registry. Without rules, the process could neither log nor report that reference.
func (f *registryInterceptor) searchInEarlyReference(url *common.URL) {
	f.mu.Lock()
	defer f.mu.Unlock()
	in := f.adapter
	if !f.host.NeedsNacos() || in.registrations.isAwaitingRules.Load() || f.hasServer.Load() || in.isStopping.Load() {
		return
	}
	f.search.ofReference = registriesOfReference(url)
	if err := f.chooseRules(false); err != nil {
		in.tracer.Client().Logger().Error("bluegreen: cannot read the rules from the registry of a dubbo-go client that was created before bluegreen.Start", "error", err)
	}
}

// noticeServer records that a server is starting, if Serve is among the callers. A server first connects to its metadata
// reports, and then exports its services. Only these two can take long, and both call noticeServer.
func (f *registryInterceptor) noticeServer() {
	stack := make([]uintptr, 32)
	if slices.ContainsFunc(census.FunctionNames(stack[:runtime.Callers(0, stack)]), isServe) {
		f.hasServer.Store(true)
	}
}

// checkProvider returns an error while a provider with a colour has no Nacos. No release could drain it.
func (f *registryInterceptor) checkProvider() error {
	in := f.adapter
	if in.tracer.Client().Identity().Color != sdk.Neutral && in.exportedServices.Load() > 0 && f.host.NeedsNacos() {
		return errors.New("this provider has a colour, but no Nacos; give dubbo-go a Nacos registry, or set " + nacos.EnvAddress)
	}
	return nil
}

// checkSearch returns an error while dubbo-go is about to bring the rules to a process that has none.
func (f *registryInterceptor) checkSearch() error {
	switch {
	case f.adapter.tracer.Client().Rules().Origin() != sdk.NotLoaded:
		return nil
	case f.adapter.registrations.isAwaitingRules.Load():
		return errors.New("the process is looking for its rules in the registries of dubbo-go")
	case f.hasServer.Load() && !f.hasExportedAll.Load():
		return errors.New("the server of dubbo-go has not exported its services yet")
	}
	return nil
}

// locateRules adds a registry to the search, and selects the Nacos of the rules as soon as the registries allow it.
// The caller holds f.mu.
func (f *registryInterceptor) locateRules(url *common.URL, add func(*common.URL) (isDue bool)) error {
	if f.host == nil || !f.host.NeedsNacos() {
		return nil
	}
	if !f.adapter.registrations.isAwaitingRules.Swap(true) {
		time.AfterFunc(warmUpLimit, f.endSearch)
		f.adapter.tracer.Client().Process().Readiness.AfterWarmUp(func() { time.AfterFunc(registrySearchLimit, f.endSearch) })
	}
	if !add(url) {
		return nil
	}
	return f.chooseRules(f.search.ofServices == nil)
}

func (f *registryInterceptor) endSearch() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.adapter.registrations.isAwaitingRules.Load() && f.host.NeedsNacos() && !f.adapter.isStopping.Load() {
		if err := f.chooseRules(false); err != nil {
			f.adapter.tracer.Client().Process().Fail(err)
		}
	}
}

// chooseRules lets the host choose among the known registries, and then sends the registrations that have waited.
func (f *registryInterceptor) chooseRules(mayWait bool) error {
	var configs []nacos.Config
	for _, r := range f.search.registries() {
		c, err := r.nacosConfig()
		if err != nil {
			return err
		}
		configs = append(configs, c)
	}
	if hasChosen, err := f.host.ChooseNacos(configs, mayWait); !hasChosen {
		return err
	}
	f.adapter.awaitRules()
	f.adapter.registrations.isAwaitingRules.Store(false)
	f.adapter.sendDelayedRegistrations()
	return nil
}
