package bggrpc

import (
	"sync/atomic"

	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/endpointsharding"
	"google.golang.org/grpc/balancer/pickfirst"
	"google.golang.org/grpc/resolver"
)

const balancerName = "bluegreen"

func init() { balancer.Register(balancerBuilder{}) }

type balancerBuilder struct{}

// Name implements balancer.Builder.
func (balancerBuilder) Name() string { return balancerName }

// Build implements balancer.Builder.
func (balancerBuilder) Build(conn balancer.ClientConn, opts balancer.BuildOptions) balancer.Balancer {
	b := &colorBalancer{conn: &balancerConn{ClientConn: conn}}
	b.Balancer = endpointsharding.NewBalancer(b.conn, opts, balancer.Get(pickfirst.Name).Build, endpointsharding.Options{})
	return b
}

// colorBalancer manages connections and health checks with the same parts as round_robin. Only its
// picker differs.
type colorBalancer struct {
	balancer.Balancer
	conn *balancerConn
}

// UpdateClientConnState implements balancer.Balancer.
func (b *colorBalancer) UpdateClientConnState(state balancer.ClientConnState) error {
	resolved, _ := state.ResolverState.Attributes.Value(resolutionKey{}).(*resolution)
	b.conn.lastResolution.Store(resolved)
	if resolved != nil { // with HTTPS_PROXY, grpc-go has replaced all addresses with that of the proxy
		state.ResolverState.Endpoints = nil
		for _, in := range resolved.instances {
			state.ResolverState.Endpoints = append(state.ResolverState.Endpoints, resolver.Endpoint{Addresses: []resolver.Address{{Addr: in.address}}})
		}
	}
	named, _ := state.ResolverState.Attributes.Value(dnsResolutionKey{}).(*dnsResolution)
	if b.conn.lastDNSResolution.Store(named); named != nil && named.route.service != "" {
		state.ResolverState.Endpoints = named.endpoints()
	}
	return b.Balancer.UpdateClientConnState(balancer.ClientConnState{ResolverState: pickfirst.EnableHealthListener(state.ResolverState)})
}

// balancerConn replaces the picker in each update of the state.
type balancerConn struct {
	balancer.ClientConn
	lastResolution    atomic.Pointer[resolution]    // nil: the target is not in Nacos
	lastDNSResolution atomic.Pointer[dnsResolution] // nil: the target is no host name
}

// UpdateState implements balancer.ClientConn.
func (c *balancerConn) UpdateState(state balancer.State) {
	if named := c.lastDNSResolution.Load(); named != nil {
		p := named.newPicker(state.Picker)
		c.ClientConn.UpdateState(balancer.State{ConnectivityState: state.ConnectivityState, Picker: p})
		if named.resolver.applied.Store(p); p.colors != nil {
			named.resolver.process.client.Recheck()
		}
		return
	}
	resolved := c.lastResolution.Load()
	if resolved == nil {
		c.ClientConn.UpdateState(state)
		return
	}
	r := resolved.resolver
	p := newPicker(r.process, r.name, resolved.instances, endpointsharding.ChildStatesFromPicker(state.Picker))
	p.search = r.subscription.describeSearch()
	c.ClientConn.UpdateState(balancer.State{ConnectivityState: state.ConnectivityState, Picker: p})
	r.picker.Store(p)
	r.process.client.Recheck()
}
