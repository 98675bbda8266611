package bggrpc

import (
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/resolver"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// dnsBuilder wraps a resolver of grpc-go whose targets are HOST:PORT.
type dnsBuilder struct {
	resolver.Builder
	process *process
}

// Build implements resolver.Builder.
func (b dnsBuilder) Build(target resolver.Target, conn resolver.ClientConn, opts resolver.BuildOptions) (resolver.Resolver, error) {
	host, digits, err := net.SplitHostPort(target.Endpoint())
	if err != nil {
		host, digits = target.Endpoint(), "443" // the default of grpc-go
	}
	r := &dnsResolver{dnsBuilder: b, target: target, options: opts, conn: conn, host: host}
	r.port, _ = strconv.Atoi(digits) // no Service has port 0
	r.named = &lookup{ClientConn: conn, parent: r}
	r.followRules(b.process.client.Rules())
	if r.named.resolver, err = b.Builder.Build(target, r.named, opts); err != nil {
		r.replaceColors(dnsRoute{})
		return nil, err
	}
	b.process.dnsResolvers.Store(r, nil)
	r.unsubscribe = b.process.client.Subscribe(r.followRules)
	b.process.client.Recheck()
	return r, nil
}

// dnsRoute is the part of the rules that concerns one target. It is zero unless the target is a Kubernetes
// Service of an active channel.
type dnsRoute struct {
	service    string
	isHeadless bool
	hosts      sdk.PerColor[string] // "": the colour is out, or lacks the service
	// A colour gets more pods before each step, and only new connections reach them. So a new share renews all.
	share sdk.PerColor[int]
}

// dnsResolver gives a connection the addresses of its target. During a release, it adds those of the Services of
// the colours.
type dnsResolver struct {
	dnsBuilder
	target      resolver.Target
	options     resolver.BuildOptions
	conn        resolver.ClientConn
	host        string
	port        int
	named       *lookup
	unsubscribe func()

	colors  atomic.Pointer[colorLookups] // nil only at the start of Build
	applied atomic.Pointer[dnsPicker]    // nil: the connection has another balancer, or no address yet

	updateMu sync.Mutex // orders the updates of conn
}

type colorLookups struct {
	route   dnsRoute
	lookups sdk.PerColor[*lookup]
}

func (r *dnsResolver) routeOf(rules *sdk.Rules) (route dnsRoute) {
	name := rules.FindDNSName(r.host)
	if !name.HasPort(r.port) || rules.ActiveChannel(name.Service) == nil {
		return route
	}
	ch := rules.ActiveChannel(name.Service)
	route = dnsRoute{service: name.Service, isHeadless: name.IP == "", share: ch.Share}
	for _, color := range sdk.Colors {
		if ch.StageOf(color) >= sdk.Registered && ch.HasOn(name.Service, color) {
			route.hosts = route.hosts.With(color, name.HostOf(r.host, color))
		}
	}
	return route
}

func (r *dnsResolver) followRules(rules *sdk.Rules) {
	if name := rules.FindDNSName(r.host); name != nil && name.HasPort(r.port) {
		r.process.census.Add(census.DNSCallees, name.Service)
	}
	if name := rules.FindDNSName(r.host); name.HasPort(r.port) {
		r.process.addReference(name.Service)
	}
	if route, before := r.routeOf(rules), r.colors.Load(); before == nil || route != before.route {
		r.replaceColors(route)
		_ = r.update() // the wrapped resolver repeats an update that has failed
	}
}

func (r *dnsResolver) replaceColors(route dnsRoute) {
	next := &colorLookups{route: route}
	for _, color := range sdk.Colors {
		if host := route.hosts.Of(color); host != "" {
			next.lookups = next.lookups.With(color, r.startLookup(net.JoinHostPort(host, strconv.Itoa(r.port)), route.isHeadless))
		}
	}
	r.colors.Swap(next).forEachResolver(resolver.Resolver.Close)
}

// startLookup begins with the name as the only address, which the dialer resolves. Only a headless Service
// has more addresses.
func (r *dnsResolver) startLookup(address string, isHeadless bool) *lookup {
	l := &lookup{ClientConn: r.conn, parent: r, name: address}
	if isHeadless {
		target := r.target
		target.URL.Path, target.URL.Opaque = "/"+address, ""
		if built, err := r.Builder.Build(target, l, r.options); err == nil { // otherwise the name stays
			l.resolver = built
		}
	}
	return l
}

func (c *colorLookups) forEachResolver(f func(resolver.Resolver)) {
	for _, color := range sdk.Colors {
		if c != nil && c.lookups.Of(color) != nil && c.lookups.Of(color).resolver != nil {
			f(c.lookups.Of(color).resolver)
		}
	}
}

// update sends the state of the wrapped resolver. The colours are in an attribute, which other balancers ignore.
func (r *dnsResolver) update() error {
	r.updateMu.Lock()
	defer r.updateMu.Unlock()
	named, colors := r.named.state.Load(), r.colors.Load()
	if named == nil {
		return nil
	}
	resolved, isAdded := &dnsResolution{resolver: r, route: colors.route}, map[string]bool{}
	add := func(l *lookup, color sdk.Color) {
		for _, address := range l.addresses() {
			if !isAdded[address] {
				isAdded[address] = true
				resolved.instances = append(resolved.instances, &instance{address: address, class: view.Class{Service: colors.route.service, Color: color}, weight: 1})
			}
		}
	}
	add(colors.lookups.Blue, sdk.Blue)
	add(colors.lookups.Green, sdk.Green)
	add(r.named, sdk.Neutral) // gets calls only if no colour is live
	state := *named
	state.Attributes = state.Attributes.WithValue(dnsResolutionKey{}, resolved)
	return r.conn.UpdateState(state)
}

// blockers returns the reasons why calls on the connection would not follow a channel.
func (r *dnsResolver) blockers(ch *sdk.Channel) (blockers []sdk.Blocker) {
	route, p := r.routeOf(r.process.client.Rules()), r.applied.Load()
	switch {
	case !ch.IsActive() || !ch.Has(route.service) || r.named.state.Load() == nil:
		return nil
	case p == nil:
		return []sdk.Blocker{wiretext.NoBalancer.New(r.host, balancerName)}
	case p.route == route && len(p.colors.liveEndpoints.All()) == 0:
		return nil // the service has no pods, so no colour is worse than the other
	}
	for _, color := range sdk.Colors {
		if route.hosts.Of(color) != "" && (p.route != route || !p.colors.readyColorsByService[route.service].Has(color)) {
			blockers = append(blockers, wiretext.AboutInstances(wiretext.NoReadyConnection, route.service, color))
		}
	}
	return blockers
}

// ResolveNow implements resolver.Resolver.
func (r *dnsResolver) ResolveNow(opts resolver.ResolveNowOptions) {
	r.named.resolver.ResolveNow(opts)
	r.colors.Load().forEachResolver(func(color resolver.Resolver) { color.ResolveNow(opts) })
}

// Close implements resolver.Resolver.
func (r *dnsResolver) Close() {
	r.unsubscribe()
	r.named.resolver.Close()
	r.replaceColors(dnsRoute{})
	r.process.dnsResolvers.Delete(r)
	r.process.client.Recheck()
}

// lookup receives the addresses of one name from the wrapped resolver.
type lookup struct {
	resolver.ClientConn
	parent   *dnsResolver
	name     string            // HOST:PORT of a colour; "" for the target itself
	resolver resolver.Resolver // nil: the name is the only address
	state    atomic.Pointer[resolver.State]
}

// UpdateState implements resolver.ClientConn.
func (l *lookup) UpdateState(state resolver.State) error {
	defer l.parent.process.client.Recheck() // another balancer would not trigger it
	l.state.Store(&state)
	return l.parent.update()
}

// ReportError implements resolver.ClientConn. An error about a colour shows when its connection fails.
func (l *lookup) ReportError(err error) {
	if l.name == "" {
		l.ClientConn.ReportError(err)
	}
}

func (l *lookup) addresses() (all []string) {
	if l == nil {
		return nil
	}
	if state := l.state.Load(); state != nil {
		for _, a := range state.Addresses {
			all = append(all, a.Addr)
		}
	}
	if len(all) == 0 && l.name != "" {
		return []string{l.name}
	}
	return all
}
