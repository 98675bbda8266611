package sources

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Explainer returns an explainer of calls to the given instances.
func Explainer(s *store.Store, instances func(ctx context.Context, service string) ([]status.Instance, error)) *status.Explainer {
	return &status.Explainer{Store: s, Instances: instances, Parse: func(text string) (sdk.Seed, bool, []sdk.Decision, error) {
		return tracing.Parse(text, nil)
	}}
}

// Registry reads the instances that the registry server stores. Each call opens its own connection,
// so its methods are safe for concurrent use.
type Registry struct {
	// Nacos and Group say where to search for the instances of processes that do not report their records.
	Nacos nacos.Config
	Group string
	// Reports supplies the process reports, which name the records to read. It may be nil.
	Reports interface {
		Agents(context.Context) ([]sdk.Report, error)
	}
	// Rules is the Nacos of the reports. gRPC and HTTP servers may register there, and not in the
	// registry of the other services. It is optional.
	Rules *nacos.Config
}

// Instances returns the enabled instances of a service, as callers may see them.
func (r *Registry) Instances(ctx context.Context, service string) ([]status.Instance, error) {
	found, err := r.enabledInstances(r.readReports(ctx, service), []string{service})
	return found[service], err
}

// InstancesByService returns the enabled instances of several services, for [store.WithRegistry].
func (r *Registry) InstancesByService(ctx context.Context, services []string) (map[string][]store.Instance, error) {
	found, err := r.enabledInstances(r.readReports(ctx, services...), services)
	out := map[string][]store.Instance{}
	for service, list := range found {
		for _, i := range list {
			out[service] = append(out[service], store.Instance{Address: i.Address, Color: i.Color, IsExternal: i.IsExternal, DubboVersion: i.DubboVersion})
		}
	}
	return out, err
}

// Services returns the services that have an enabled instance or report a record, sorted. It leaves
// out the records that dubbo writes for consumers.
func (r *Registry) Services(ctx context.Context) ([]string, error) {
	isWanted := func(s string) bool { return s != "" && !strings.HasPrefix(s, "consumers:") }
	found, err := r.read(&recordQuery{needsSearch: true}, isWanted)
	services := slices.AppendSeq(providers(r.readReports(ctx)), maps.Keys(found))
	slices.Sort(services)
	return slices.Compact(services), err
}

// readReports returns the reports of the services, or of all, as far as they can be read. The records of other
// processes are searched for. The read is shared with that of the release.
func (r *Registry) readReports(ctx context.Context, services ...string) (reports []sdk.Report) {
	ctx = reportread.WithSelection(ctx, func(s string) bool { return len(services) == 0 || slices.Contains(services, s) })
	if r.Reports != nil {
		reports, _ = r.Reports.Agents(ctx) // a release reads them too, and waits while they are unreadable
	}
	return reports
}

// enabledInstances returns the enabled instances of the services, by service.
func (r *Registry) enabledInstances(reports []sdk.Report, services []string) (map[string][]status.Instance, error) {
	found, err := r.readPlaces(reports, services)
	if err != nil {
		return nil, err
	}
	missing := slices.DeleteFunc(providers(reports), func(s string) bool { return len(found[s]) > 0 || !slices.Contains(services, s) })
	if r.Rules != nil && len(missing) > 0 {
		// The login may have no right to read there. A release names the services that stay missing.
		more, _ := (&Registry{Nacos: *r.Rules}).readPlaces(reports, missing)
		maps.Copy(found, more)
	}
	for _, list := range found {
		slices.SortFunc(list, func(a, b status.Instance) int { return strings.Compare(a.Address+a.Record, b.Address+b.Record) })
	}
	return found, nil
}

// readPlaces reads the records of the services in all namespaces and groups that their processes report.
func (r *Registry) readPlaces(reports []sdk.Report, services []string) (map[string][]status.Instance, error) {
	home := place{cmp.Or(r.Nacos.Namespace, constant.DEFAULT_NAMESPACE_ID), cmp.Or(r.Group, constant.DEFAULT_GROUP)}
	queries := planQueries(home, reports, services)
	found, failures := map[string][]status.Instance{}, map[place]error{}
	for at, query := range queries {
		there := Registry{Nacos: r.Nacos, Group: at.group}
		if at.namespace != home.namespace {
			there.Nacos.Namespace = at.namespace
		}
		instances, err := there.read(query, func(s string) bool { return query.services[s] })
		if err != nil {
			failures[at] = textInNamespace.NewError(at.namespace, at.group, err)
		}
		for service, list := range instances {
			found[service] = append(found[service], list...)
		}
	}
	// A process may also register in a second registry, whose namespace is closed on this server.
	for at, err := range failures {
		for service := range queries[at].services {
			if at == home || len(found[service]) == 0 {
				return nil, err
			}
		}
	}
	return found, nil
}

// maxConcurrentQueries is the number of records that one read asks for at the same time.
const maxConcurrentQueries = 8

// read returns the enabled instances of the wanted services in the namespace and group of r.
func (r *Registry) read(query *recordQuery, isWanted func(service string) bool) (map[string][]status.Instance, error) {
	proxy, end, err := r.Open()
	if err != nil {
		return nil, textRegistryUnreachable.NewError(err)
	}
	defer end()
	names := slices.Sorted(maps.Keys(query.names))
	if query.needsSearch {
		if names, err = proxy.Services(r.Group); err != nil {
			return nil, textServicesUnlisted.NewError(err)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return !query.names[name] && !mayBelongTo(name, isWanted) })
	}
	lists := make([][]model.Instance, len(names))
	var queries errgroup.Group
	queries.SetLimit(maxConcurrentQueries)
	var hasFailed atomic.Bool
	for i, name := range names {
		queries.Go(func() (err error) {
			if hasFailed.Load() { // each further query could take a whole timeout
				return nil
			}
			if lists[i], err = proxy.Instances(r.Group, name); err != nil {
				hasFailed.Store(true)
				return textInstancesUnlisted.NewError(name, err)
			}
			return nil
		})
	}
	if err := queries.Wait(); err != nil {
		return nil, err
	}
	found := map[string][]status.Instance{}
	for i, name := range names {
		for _, h := range lists[i] {
			if service := (guard.Instance{Metadata: h.Metadata}).Service(name); isWanted(service) && h.Enable {
				found[service] = append(found[service], newInstance(name, h))
			}
		}
	}
	return found, nil
}

func newInstance(record string, h model.Instance) status.Instance {
	color, err := sdk.ParseColor(h.Metadata[registry.KeyColor])
	if err != nil {
		color = sdk.Neutral
	}
	return status.Instance{
		Address: fmt.Sprintf("%s:%d", h.Ip, h.Port), Color: color, Lane: h.Metadata[registry.KeyLane], Version: h.Metadata[registry.KeyVersion],
		Weight: h.Weight, Record: record, Announced: h.Metadata[registry.KeyService] != "", IsExternal: guard.Instance{Metadata: h.Metadata}.IsExternal(),
		DubboVersion: javarule.DubboVersion(h.Metadata),
	}
}

// Open connects to the registry. The caller must call end to close the connection.
func (r *Registry) Open() (client *naming.Client, end func(), err error) {
	dir, _ := naming.MakeCacheDir(r.Nacos.CacheDir, "bluegreen-cli-") // the client also works without its files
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
