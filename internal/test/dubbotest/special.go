package dubbotest

import (
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/global"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"
)

// Overrides contains unusual settings for the registration and the calls of a node. By default all
// are empty.
type Overrides struct {
	Group, Version    string            // of all interfaces that it provides and calls
	Params            map[string]string // of the interfaces that it provides
	DirectURLs        map[string]string // URL by interface, for calls without the registry
	ProvidedBy        string            // applications that provide the called interfaces, as a setting of the references
	Simplified        bool              // the registry stores only dubbo-go's own parameters
	PreferredRegistry string            // address of the preferred registry for calls
	MetadataAddr      string            // address of the metadata report; "" for that of the registry
	HasFilters        bool              // it provides and calls with the filters that [Node.CallWith] needs
	CallLimit         int               // for each interface that it provides, in an hour; 0 for none
	Tag               string            // of the application
	CallTag           string            // of its calls
	WarmUp            time.Duration     // of the interfaces that it provides; 0 for the default
	StopWait          time.Duration     // the longest wait of its stop for in-flight calls; 0 for the defaults

	Routers map[string]*global.RouterConfig // of its calls, by interface
}

// instanceOptions returns the options for the instance.
func (s *Overrides) instanceOptions() (opts []dubbo.InstanceOption) {
	if s.Tag != "" {
		opts = append(opts, dubbo.WithTag(s.Tag))
	}
	return opts
}

// referenceOptions returns the options for a reference.
func (s *Overrides) referenceOptions(iface string) (opts []client.ReferenceOption) {
	if s.Group != "" {
		opts = append(opts, client.WithGroup(s.Group))
	}
	if s.Version != "" {
		opts = append(opts, client.WithVersion(s.Version))
	}
	if url := s.DirectURLs[iface]; url != "" {
		opts = append(opts, client.WithURL(url))
	}
	if s.HasFilters {
		opts = append(opts, client.WithFilter(callerFilterName))
	}
	if rule := s.Routers[iface]; rule != nil {
		opts = append(opts, client.WithRouter(rule))
	}
	if s.ProvidedBy != "" {
		opts = append(opts, client.WithProvidedBy(s.ProvidedBy))
	}
	return opts
}

// serviceOptions returns the options for provided services.
func (s *Overrides) serviceOptions() (opts []server.ServiceOption) {
	if s.Group != "" {
		opts = append(opts, server.WithGroup(s.Group))
	}
	if s.Version != "" {
		opts = append(opts, server.WithVersion(s.Version))
	}
	if s.WarmUp > 0 {
		opts = append(opts, server.WithWarmUp(s.WarmUp))
	}
	if s.HasFilters {
		opts = append(opts, server.WithFilter(constant.DefaultServiceFilters+","+providerFilterName))
	}
	if s.CallLimit > 0 {
		opts = append(opts, server.WithTpsLimiter(constant.DefaultKey), server.WithTpsLimitRate(s.CallLimit), server.WithTpsLimitInterval(int(time.Hour.Milliseconds())))
	}
	for k, v := range s.Params {
		opts = append(opts, server.WithParam(k, v))
	}
	return opts
}

// registryOptions returns the options for the registry at an address.
func (s *Overrides) registryOptions(address string) (opts []dubboregistry.Option) {
	if s.PreferredRegistry == address {
		opts = append(opts, dubboregistry.WithPreferred())
	}
	if s.Simplified {
		opts = append(opts, dubboregistry.WithSimplified())
	}
	return opts
}
