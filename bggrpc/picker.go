package bggrpc

import (
	"fmt"
	"slices"
	"sync"

	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/endpointsharding"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"

	"github.com/bluegreen-go/bluegreen/internal/registry/balance"
	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// endpoint is an instance with the state of its connection.
type endpoint struct {
	*instance
	state balancer.State
}

func classOfEndpoint(e *endpoint) view.Class { return e.class }

// picker picks the colour first, and then a ready connection of that colour by weight. grpc-go gets a
// new picker whenever an instance or a connection changes.
//
// An instance that is still connecting counts as live, so a call waits for it instead of leaving its
// colour. An instance whose connection or health check has failed does not count.
type picker struct {
	process              *process
	recordName           string
	search               string // see directory.Directory.DescribeSearch
	liveEndpoints        *view.View[*endpoint]
	services             []string            // of the live instances
	readyColorsByService map[string]sdk.Live // by service: the colours that have a ready connection outside of lanes
	errorPicker          balancer.Picker     // returns the error of a failed connection; nil: there is none

	readyEndpointsCache sync.Map // *readyEndpoints, by the address of the first element of a list in a view
	viewsWithoutColor   sync.Map // *view.View[*endpoint], by the serviceColor that it omits
}

// serviceColor is one colour of a service.
type serviceColor struct {
	service string
	color   sdk.Color
}

func newPicker(process *process, record string, instances []*instance, children []endpointsharding.ChildState) *picker {
	states := make(map[string]balancer.State, len(children))
	for _, child := range children {
		states[child.Endpoint.Addresses[0].Addr] = child.State
	}
	p := &picker{process: process, recordName: record, readyColorsByService: map[string]sdk.Live{}}
	var live []*endpoint
	for _, in := range instances {
		state := states[in.address] // an instance without a connection yet counts as idle
		if state.ConnectivityState == connectivity.TransientFailure {
			p.errorPicker = state.Picker
			continue
		}
		live = append(live, &endpoint{in, state})
		if state.ConnectivityState == connectivity.Ready && in.class.Lane == "" {
			p.readyColorsByService[in.class.Service] |= sdk.LiveOf(in.class.Color)
		}
	}
	p.liveEndpoints = view.New(live, classOfEndpoint)
	p.liveEndpoints.Services(func(name string, _ sdk.Live) { p.services = append(p.services, name) })
	return p
}

// Pick implements balancer.Picker. It runs once for each attempt, and again whenever an attempt that
// waits gets a new picker. Its errors have no status, so grpc-go applies WaitForReady and retries.
func (p *picker) Pick(info balancer.PickInfo) (balancer.PickResult, error) {
	p.process.recordCall(info.Ctx, info.FullMethodName)
	c, _ := info.Ctx.Value(callKey{}).(*call)
	if len(p.liveEndpoints.All()) == 0 || c == nil && len(p.liveEndpoints.Baseline()) == 0 {
		return p.pickWithoutInstance(info)
	}
	if c == nil {
		e, err := p.pickReady(p.liveEndpoints.Baseline())
		if err != nil {
			return balancer.PickResult{}, err
		}
		return e.state.Picker.Pick(info)
	}
	picked := route.Pick(c.route, p.instancesForMethod(info.FullMethodName))
	if d := picked.Decision; d.Refused {
		return balancer.PickResult{}, fmt.Errorf("bluegreen: no live %s instance of service %s (channel %s, decided at revision %d, whenEmpty: fail)",
			d.From, picked.Service, d.Channel, d.Revision)
	}
	if len(picked.Instances) == 0 {
		return p.pickWithoutInstance(info)
	}
	e, err := p.pickReady(picked.Instances)
	if err != nil {
		return balancer.PickResult{}, err
	}
	c.route.SetTarget(info.FullMethodName, e.hasAdapter)
	result, err := e.state.Picker.Pick(info)
	result.Done = c.onAttemptDone // pick_first sets none
	if text := c.route.Trail().Text(); text != c.encodedDecisions || !e.hasAdapter && !c.hasBaggage {
		// A channel was decided or the instance appeared after the metadata were written. Receivers use
		// the last value.
		result.Metadata = metadata.Pairs(tracing.Key, text, baggageKey, tracing.RenewBaggage(nil, text))
	}
	return result, err
}

// pickWithoutInstance returns the error of a call that no live instance may serve.
func (p *picker) pickWithoutInstance(info balancer.PickInfo) (balancer.PickResult, error) {
	switch {
	case p.errorPicker != nil:
		return p.errorPicker.Pick(info)
	case len(p.liveEndpoints.All()) > 0:
		return balancer.PickResult{}, fmt.Errorf("bluegreen: service %s runs only in lanes that do not serve this request; start the service outside the lanes", p.recordName)
	}
	return balancer.PickResult{}, fmt.Errorf("bluegreen: Nacos lists no instance of service %s%s", p.recordName, p.search)
}

// instancesForMethod returns the live instances without those of a colour that lacks the interface of a method.
// An instance stays if its process reports no interfaces, because the rules then know nothing about it.
func (p *picker) instancesForMethod(method string) *view.View[*endpoint] {
	rules := p.process.client.Rules()
	for _, service := range p.services {
		ch := rules.ActiveChannel(service)
		if ch == nil || ch.Lacks == nil {
			continue
		}
		for _, color := range sdk.Colors {
			if slices.Contains(ch.LackOf(color).Interfaces, interfaceOf(method)) {
				return p.viewWithoutColor(serviceColor{service, color})
			}
		}
	}
	return p.liveEndpoints
}

func (p *picker) viewWithoutColor(s serviceColor) *view.View[*endpoint] {
	if v, ok := p.viewsWithoutColor.Load(s); ok {
		return v.(*view.View[*endpoint])
	}
	v := p.liveEndpoints
	if left := slices.DeleteFunc(slices.Clone(v.All()), func(e *endpoint) bool {
		return e.hasAdapter && e.class.Lane == "" && s == serviceColor{e.class.Service, e.class.Color}
	}); slices.ContainsFunc(left, func(e *endpoint) bool { return e.class.Lane == "" }) {
		v = view.New(left, classOfEndpoint)
	}
	p.viewsWithoutColor.Store(s, v)
	return v
}

// readyEndpoints contains the ready connections among some instances.
type readyEndpoints struct {
	endpoints []*endpoint
	weights   *balance.Table // nil: no connection is ready
}

// pickReady picks a ready connection. endpoints must be a list of a view, which is never empty and the
// same slice in every call.
func (p *picker) pickReady(endpoints []*endpoint) (*endpoint, error) {
	cached, ok := p.readyEndpointsCache.Load(&endpoints[0])
	if !ok {
		cached = newReadyEndpoints(endpoints)
		p.readyEndpointsCache.Store(&endpoints[0], cached)
	}
	c := cached.(*readyEndpoints)
	if c.weights == nil {
		return nil, balancer.ErrNoSubConnAvailable
	}
	return c.endpoints[c.weights.Pick()], nil
}

func newReadyEndpoints(endpoints []*endpoint) *readyEndpoints {
	c := &readyEndpoints{}
	var weights []int64
	for _, e := range endpoints {
		if e.state.ConnectivityState == connectivity.Ready {
			c.endpoints, weights = append(c.endpoints, e), append(weights, e.weight)
		}
	}
	if len(weights) > 0 {
		c.weights = balance.NewTable(weights)
	}
	return c
}
