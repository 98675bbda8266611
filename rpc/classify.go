package rpc

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// noApplicationMetadataKey marks an instance of an interface whose record names no application. dubbo-go copies
// parameters that a provider's URL lacks from the caller's URL, so the instance would otherwise
// seem to belong to the caller's own service.
const noApplicationMetadataKey = "bg.nameless"

// providerPrefix is the prefix of the Nacos service name of an interface.
const providerPrefix = "providers:"

// classifier finds the service, colour and lane of an instance. The SDK's own metadata keys come
// first. Without them, the service is the Nacos service name if applications register, and the
// application in the provider's record if interfaces do.
//
// The zero classifier is ready to use; its methods may be called concurrently.
type classifier struct {
	mu                    sync.Mutex
	metadataByApplication map[string]map[string]instanceMetadata // Nacos service name of an application → instances by address
	loggedWarnings        map[string]bool                        // warnings that were logged
}

// instanceMetadata contains the metadata of an application's instance that the SDK needs. dubbo-go
// does not pass them to callers that subscribe by application, and instances without the SDK have
// them nowhere else.
type instanceMetadata struct{ service, color, lane, protocolVersion, version, tag string }

// classifyFuncForDirectory returns the function that classifies the instances of one directory. The function
// logs a warning, once each, for invalid colours and for keys of a later version.
func (c *classifier) classifyFuncForDirectory(directory *common.URL, log *slog.Logger) func(base.Invoker) view.Class {
	byApplication := directory != nil && directory.Protocol == constant.ServiceRegistryProtocol
	return func(invoker base.Invoker) view.Class {
		url := invoker.GetURL()
		if url == nil || isDirectURL(url) {
			return view.Class{}
		}
		own := instanceMetadata{url.GetParam(registry.KeyService, ""), url.GetParam(registry.KeyColor, ""), url.GetParam(registry.KeyLane, ""), url.GetParam(registry.KeyProto, ""), url.GetParam(registry.KeyVersion, ""), ""}
		switch {
		case own.service != "":
		case url.GetParam(constant.InterfaceKey, "") == "": // one of several registries, which lists its own instances
			return view.Class{}
		case byApplication:
			own = c.metadataForAddress(joinAddress(url.Ip, url.Port), url.GetParam(constant.ApplicationKey, "")).fillEmptyFields(own)
		case url.GetParam(noApplicationMetadataKey, "") == "":
			own.service = url.GetParam(constant.ApplicationKey, "")
		}
		return view.Class{Service: own.service, Color: c.color(own, joinAddress(url.Ip, url.Port), log), Lane: own.lane, Version: own.version}
	}
}

// fillEmptyFields returns own, with empty fields filled from s.
func (s instanceMetadata) fillEmptyFields(own instanceMetadata) instanceMetadata {
	return instanceMetadata{
		service: cmp.Or(own.service, s.service), color: cmp.Or(own.color, s.color),
		lane: cmp.Or(own.lane, s.lane), protocolVersion: cmp.Or(own.protocolVersion, s.protocolVersion), version: cmp.Or(own.version, s.version),
	}
}

// color returns the colour of an instance. A colour that this version does not know counts as
// neutral.
func (c *classifier) color(s instanceMetadata, at string, log *slog.Logger) sdk.Color {
	color, err := sdk.ParseColor(s.color)
	if err != nil && c.isNewWarning("color", s.service, s.color) {
		log.Warn("bluegreen: an instance has an invalid colour; it counts as neutral",
			"service", s.service, "color", s.color, "instance", at)
	}
	if proto := cmp.Or(s.protocolVersion, registry.Proto); isNewerProtocol(proto) && c.isNewWarning("proto", s.service, proto) {
		log.Warn("bluegreen: an instance has metadata from a newer SDK version; ignoring unknown keys",
			"service", s.service, "proto", proto, "known", registry.Proto)
	}
	return color
}

// isNewerProtocol reports whether keys have a later version than this process knows, or an invalid one.
func isNewerProtocol(proto string) bool {
	known, _ := strconv.Atoi(registry.Proto)
	n, err := strconv.Atoi(proto)
	return err != nil || n > known
}

// maxRememberedWarnings limits the number of remembered warnings, because the names come from other processes.
const maxRememberedWarnings = 256

// isNewWarning reports whether a warning was not logged before, and stores it. After maxRememberedWarnings
// warnings it returns false.
func (c *classifier) isNewWarning(what ...string) bool {
	key := strings.Join(what, "\x00")
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.loggedWarnings[key] || len(c.loggedWarnings) >= maxRememberedWarnings {
		return false
	}
	if c.loggedWarnings == nil {
		c.loggedWarnings = map[string]bool{}
	}
	c.loggedWarnings[key] = true
	return true
}

// metadataForAddress returns the metadata of the instance at an address. The service is the Nacos
// service name that lists the address, unless the metadata name another one.
//
// An address can pass from one application to another, so several services can list it. Then the
// application called named wins if it is one of them; otherwise the result is empty.
func (c *classifier) metadataForAddress(address, named string) instanceMetadata {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s, ok := c.metadataByApplication[named][address]; ok {
		return s
	}
	var found []instanceMetadata
	for _, addresses := range c.metadataByApplication {
		if s, ok := addresses[address]; ok {
			found = append(found, s)
		}
	}
	if len(found) != 1 {
		return instanceMetadata{}
	}
	return found[0]
}

// tagOf returns the tag in the record of an application's instance, or "".
func (c *classifier) tagOf(instance *common.URL) string {
	if instance.GetParam(constant.CategoryKey, "") == constant.ProviderCategory { // the record of an interface has its own tag
		return ""
	}
	return c.metadataForAddress(joinAddress(instance.Ip, instance.Port), instance.GetParam(constant.ApplicationKey, "")).tag
}

// recordInstances stores the instances that Nacos lists under a service name. It returns the list that
// dubbo-go is to receive.
func (c *classifier) recordInstances(service string, list []model.Instance) []model.Instance {
	if strings.HasPrefix(service, providerPrefix) {
		return markInstancesWithoutApplication(list)
	}
	addresses := map[string]instanceMetadata{}
	for _, x := range list {
		is := instanceMetadata{cmp.Or(x.Metadata[registry.KeyService], service), x.Metadata[registry.KeyColor], x.Metadata[registry.KeyLane], x.Metadata[registry.KeyProto], x.Metadata[registry.KeyVersion], x.Metadata[constant.Tagkey]}
		for _, port := range instancePorts(x) {
			addresses[joinAddress(x.Ip, strconv.Itoa(port))] = is
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.metadataByApplication == nil {
		c.metadataByApplication = map[string]map[string]instanceMetadata{}
	}
	c.metadataByApplication[service] = addresses
	return list
}

// instancePorts returns the ports of an application's instance, one for each protocol.
func instancePorts(i model.Instance) []int {
	all := []int{int(i.Port)}
	if i.Metadata[constant.ServiceInstanceEndpoints] == "" {
		return all
	}
	d := dubboregistry.DefaultServiceInstance{Metadata: i.Metadata}
	for _, e := range d.GetEndPoints() {
		all = append(all, e.Port)
	}
	return all
}

// markInstancesWithoutApplication marks the instances whose records name no application. It does not modify its
// argument.
func markInstancesWithoutApplication(list []model.Instance) []model.Instance {
	copied := false
	for i := range list {
		meta := list[i].Metadata
		if len(meta) == 0 || meta[constant.ApplicationKey] != "" || meta[registry.KeyService] != "" {
			continue
		}
		if !copied {
			list, copied = slices.Clone(list), true
		}
		list[i].Metadata = maps.Clone(meta)
		list[i].Metadata[noApplicationMetadataKey] = "true"
	}
	return list
}

func joinAddress(ip, port string) string { return ip + ":" + port }

// isDirectURL reports whether the consumer's configuration gave the URL directly, without a registry.
// All parameters of such a URL except the address are the consumer's own.
func isDirectURL(url *common.URL) bool { return url.GetParamBool("peer", false) }
