package sources

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Explainer returns an explainer of calls to the given instances.
func Explainer(s *store.Store, instances func(ctx context.Context, service string) ([]view.Instance, error)) *view.Explainer {
	return &view.Explainer{Store: s, Instances: instances, Parse: func(text string) (sdk.Seed, bool, []sdk.Decision, error) {
		return tracing.Parse(text, nil)
	}}
}

// Registry reads the instances that the registry server stores. Each call opens its own connection,
// so its methods are safe for concurrent use.
type Registry struct {
	Nacos nacos.Config
	Group string // of the instances
}

// Instances returns the enabled instances of a service, as callers may see them.
func (r *Registry) Instances(_ context.Context, service string) ([]view.Instance, error) {
	found, err := r.enabledInstances(func(s string) bool { return s == service })
	return found[service], err
}

// InstancesByService returns the enabled instances of several services, for [store.WithRegistry].
func (r *Registry) InstancesByService(_ context.Context, services []string) (map[string][]store.Instance, error) {
	found, err := r.enabledInstances(func(s string) bool { return slices.Contains(services, s) })
	out := map[string][]store.Instance{}
	for service, list := range found {
		for _, i := range list {
			out[service] = append(out[service], store.Instance{Address: i.Address, Color: i.Color})
		}
	}
	return out, err
}

// Services returns the services that have an enabled instance, sorted. It leaves out the records
// that dubbo writes for consumers.
func (r *Registry) Services(context.Context) ([]string, error) {
	found, err := r.enabledInstances(func(s string) bool { return s != "" && !strings.HasPrefix(s, "consumers:") })
	return slices.Sorted(maps.Keys(found)), err
}

// enabledInstances returns the enabled instances of the wanted services, by service.
func (r *Registry) enabledInstances(isWanted func(service string) bool) (map[string][]view.Instance, error) {
	proxy, end, err := r.Open()
	if err != nil {
		return nil, fmt.Errorf("failed to connect to the registry: %w", err)
	}
	defer end()
	names, err := proxy.Services(r.Group)
	if err != nil {
		return nil, fmt.Errorf("failed to list the services in the registry: %w", err)
	}
	found := map[string][]view.Instance{}
	for _, name := range names {
		if !isWanted(name) && !strings.HasPrefix(name, "providers:") {
			continue
		}
		list, err := proxy.Instances(r.Group, name)
		if err != nil {
			return nil, fmt.Errorf("failed to list the instances of service %s in the registry: %w", name, err)
		}
		for _, h := range list {
			if service := serviceOfInstance(name, h); isWanted(service) && h.Enable {
				found[service] = append(found[service], newInstance(name, h))
			}
		}
	}
	for _, list := range found {
		slices.SortFunc(list, func(a, b view.Instance) int { return strings.Compare(a.Address+a.Record, b.Address+b.Record) })
	}
	return found, nil
}

// serviceOfInstance returns the service that an instance belongs to. It uses the instance's own metadata if
// present, and otherwise the names that dubbo sets.
func serviceOfInstance(record string, h model.Instance) string {
	if s := h.Metadata[registry.KeyService]; s != "" {
		return s
	}
	if strings.HasPrefix(record, "providers:") {
		return h.Metadata["application"]
	}
	return record
}

func newInstance(record string, h model.Instance) view.Instance {
	color, err := sdk.ParseColor(h.Metadata[registry.KeyColor])
	if err != nil {
		color = sdk.Neutral
	}
	return view.Instance{
		Address: fmt.Sprintf("%s:%d", h.Ip, h.Port), Color: color, Lane: h.Metadata[registry.KeyLane], Version: h.Metadata[registry.KeyVersion],
		Weight: h.Weight, Record: record, Announced: h.Metadata[registry.KeyService] != "",
	}
}

// Open connects to the registry. The caller must call end to close the connection.
func (r *Registry) Open() (client *naming.Client, end func(), err error) {
	dir, err := os.MkdirTemp("", "bluegreen-cli-")
	if err != nil {
		return nil, nil, err
	}
	remove := func() { _ = os.RemoveAll(dir) }
	p, err := r.Nacos.ClientParam(dir)
	if err != nil {
		remove()
		return nil, nil, err
	}
	client, err = naming.Open(p.ServerConfigs, *p.ClientConfig)
	if err != nil {
		remove()
		return nil, nil, err
	}
	return client, func() { client.Close(); remove() }, nil
}
