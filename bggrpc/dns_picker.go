package bggrpc

import (
	"google.golang.org/grpc/attributes"
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/endpointsharding"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// dnsResolution is the attribute in which the balancer receives the addresses of the colours.
type dnsResolution struct {
	resolver  *dnsResolver
	route     dnsRoute
	instances []*instance
}

type (
	dnsResolutionKey struct{}
	shareKey         struct{}
)

// endpoints returns the addresses to connect to during a release.
func (d *dnsResolution) endpoints() (all []resolver.Endpoint) {
	for _, in := range d.instances {
		address := resolver.Address{Addr: in.address}
		if in.class.Color != sdk.Neutral && !d.route.isHeadless { // other attributes cause a new connection
			address.Attributes = attributes.New(shareKey{}, d.route.share)
		}
		all = append(all, resolver.Endpoint{Addresses: []resolver.Address{address}})
	}
	return all
}

// dnsPicker picks by colour during a release, and otherwise all addresses in turn.
type dnsPicker struct {
	*dnsResolution
	inTurn balancer.Picker
	colors *picker // nil between releases
}

func (d *dnsResolution) newPicker(inTurn balancer.Picker) *dnsPicker {
	p := &dnsPicker{dnsResolution: d, inTurn: inTurn}
	if d.route.service != "" {
		p.colors = newPicker(d.resolver.process, d.resolver.host, d.instances, endpointsharding.ChildStatesFromPicker(inTurn))
	}
	return p
}

// Pick implements balancer.Picker.
func (p *dnsPicker) Pick(info balancer.PickInfo) (balancer.PickResult, error) {
	r := p.resolver
	switch {
	case info.Ctx.Value(callKey{}) == nil && p.colors == nil:
	case p.colors != nil:
		result, err := p.colors.Pick(info)
		result.Metadata = metadata.Join(result.Metadata, metadata.Pairs(tracing.TargetKey, info.FullMethodName))
		return result, err
	case r.routeOf(r.process.client.Rules()).service != "" && r.process.stop.serving.Err() == nil:
		return balancer.PickResult{}, balancer.ErrNoSubConnAvailable // the resolver is about to add the colours
	}
	return p.inTurn.Pick(info)
}
