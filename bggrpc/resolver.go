package bggrpc

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"google.golang.org/grpc/attributes"
	"google.golang.org/grpc/resolver"

	"github.com/bluegreen-go/bluegreen/internal/registry/directory"
	"github.com/bluegreen-go/bluegreen/internal/registry/recordname"
	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const scheme = "nacos"

// instance is a server that Nacos lists.
type instance struct {
	address    string
	class      view.Class
	weight     int64
	hasAdapter bool // see directory.KeyGRPC
}

func classOfInstance(in *instance) view.Class { return in.class }

// instancesOf returns the instances of a record that may be called.
func instancesOf(record string, list []model.Instance) []*instance {
	instances := make([]*instance, 0, len(list))
	for _, in := range list {
		if !in.Enable || !in.Healthy {
			continue
		}
		color, _ := sdk.ParseColor(in.Metadata[registry.KeyColor]) // an unknown colour counts as neutral
		instances = append(instances, &instance{
			address: net.JoinHostPort(in.Ip, strconv.FormatUint(in.Port, 10)),
			class: view.Class{
				Service: cmp.Or(in.Metadata[registry.KeyService], recordname.Service(record)),
				Color:   color, Lane: in.Metadata[registry.KeyLane], Version: in.Metadata[registry.KeyVersion],
			},
			weight:     int64(in.Weight * 100), // the smallest weight in Nacos is 0.01
			hasAdapter: in.Metadata[directory.KeyGRPC] != "",
		})
	}
	return instances
}

// recordSubscription is a subscription that all connections to one record share. It lasts as long as the process,
// because nacos-sdk-go would answer a second subscription with the last list of the first one.
type recordSubscription struct {
	describeSearch func() string

	mu              sync.Mutex // held while the resolvers are updated
	resolvers       []*nacosResolver
	hasInstanceList bool
	instances       []*instance
	err             error
}

// subscribe returns the subscription to a record, and starts it at the first call.
func (p *process) subscribe(name directory.Location) *recordSubscription {
	records := directory.Of(p.app)
	p.mu.Lock()
	defer p.mu.Unlock()
	if rec := p.subscriptions[name]; rec != nil {
		return rec
	}
	rec := &recordSubscription{describeSearch: func() string { return records.DescribeSearch(name) }}
	p.subscriptions[name] = rec
	done := records.ExpectSubscription()
	go func() {
		defer done()
		rec.finishInitialRead(records.Subscribe(name, func(list []model.Instance) { rec.setInstances(instancesOf(name.Name, list)) }))
	}()
	return rec
}

func (rec *recordSubscription) setInstances(instances []*instance) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.hasInstanceList, rec.instances, rec.err = true, instances, nil
	for _, r := range rec.resolvers {
		r.update(instances, nil)
	}
}

// finishInitialRead reports an empty list unless a list has arrived, so that calls fail instead of waiting.
func (rec *recordSubscription) finishInitialRead(err error) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	if rec.hasInstanceList {
		return
	}
	rec.hasInstanceList, rec.err = true, err
	for _, r := range rec.resolvers {
		r.update(nil, err)
	}
}

func (rec *recordSubscription) add(r *nacosResolver) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.resolvers = append(rec.resolvers, r)
	if rec.hasInstanceList {
		r.update(rec.instances, rec.err)
	}
}

func (rec *recordSubscription) remove(r *nacosResolver) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.resolvers = slices.DeleteFunc(rec.resolvers, func(other *nacosResolver) bool { return other == r })
}

type resolverBuilder struct{ process *process }

// Scheme implements resolver.Builder.
func (resolverBuilder) Scheme() string { return scheme }

// OverrideAuthority implements resolver.AuthorityOverrider, and returns the usual authority. It is the only call from
// which the process learns that an idle connection needs Nacos.
func (b resolverBuilder) OverrideAuthority(target resolver.Target) string {
	directory.Of(b.process.app)
	return url.PathEscape(target.Endpoint())
}

// Build implements resolver.Builder. grpc-go calls it whenever a connection leaves its idle state.
func (b resolverBuilder) Build(target resolver.Target, conn resolver.ClientConn, _ resolver.BuildOptions) (resolver.Resolver, error) {
	if target.URL.Host != "" || target.Endpoint() == "" {
		return nil, fmt.Errorf("bggrpc: invalid target %s: want nacos:///RECORD without a host; the Nacos address comes from the process's configuration", target.URL.Redacted())
	}
	name, err := directory.ParseLocation(target.Endpoint(), target.URL.RawQuery)
	if err != nil {
		return nil, fmt.Errorf("bggrpc: %w", err)
	}
	p := b.process
	r := &nacosResolver{process: p, name: name.Name, group: name.Group, conn: conn, subscription: p.subscribe(name)}
	r.instanceList.Expect(name.Name, recordname.Service(name.Name))
	p.addReference(name.Name)
	p.mu.Lock()
	p.resolvers[r] = true
	p.mu.Unlock()
	r.subscription.add(r)
	return r, nil
}

// nacosResolver gives one connection the instances of a record. The balancer of the connection writes
// back what it has connected to.
type nacosResolver struct {
	process      *process
	name, group  string // of the record; group is "" unless the target names one
	conn         resolver.ClientConn
	subscription *recordSubscription

	instanceList route.List[*instance]
	picker       atomic.Pointer[picker] // the one in use; nil: the connection has another balancer, or no list yet
}

// resolution is the attribute in which the balancer receives the instances.
type resolution struct {
	resolver  *nacosResolver
	instances []*instance
}

type resolutionKey struct{}

func (r *nacosResolver) update(instances []*instance, err error) {
	if err != nil {
		r.conn.ReportError(fmt.Errorf("bluegreen: failed to watch service %s: %w", r.name, err))
		return
	}
	state := resolver.State{Attributes: attributes.New(resolutionKey{}, &resolution{r, instances})}
	for _, in := range instances {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: in.address})
		r.process.addReference(in.class.Service)
		if !in.hasAdapter {
			r.process.needsBaggage.Store(true)
		}
	}
	_ = r.conn.UpdateState(state) // fails for an empty list; Nacos pushes the next one without a request
	r.instanceList.Set(instances, classOfInstance)
	r.process.client.Recheck()
}

// blockers returns the reasons why calls on the connection would not follow a channel.
func (r *nacosResolver) blockers(ch *sdk.Channel) []sdk.Blocker {
	blockers := r.instanceList.Blind(ch)
	v := r.instanceList.View()
	if v == nil {
		return blockers
	}
	p := r.picker.Load()
	v.Services(func(service string, live sdk.Live) {
		if !ch.IsActive() || !ch.Has(service) {
			return
		}
		if p == nil {
			blockers = append(blockers, wiretext.NoBalancer.New(r.name, balancerName))
			return
		}
		for _, c := range sdk.Colors {
			if live.Has(c) && ch.StageOf(c) >= sdk.Registered && !p.readyColorsByService[service].Has(c) {
				blockers = append(blockers, wiretext.AboutInstances(wiretext.NoReadyConnection, service, c))
			}
		}
	})
	return blockers
}

// ResolveNow implements resolver.Resolver. It does nothing, because Nacos pushes all changes.
func (*nacosResolver) ResolveNow(resolver.ResolveNowOptions) {}

// Close implements resolver.Resolver.
func (r *nacosResolver) Close() {
	r.subscription.remove(r)
	r.process.mu.Lock()
	delete(r.process.resolvers, r)
	r.process.mu.Unlock()
	r.process.client.Recheck()
}
