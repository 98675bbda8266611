package pick

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/registry/recordname"
	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

var (
	// ErrNoInstance is returned by [Call.Pick] if the service has no instance.
	ErrNoInstance = errors.New("no instance")
	// errEmptyColor is returned by [Call.Pick] if the decided colour has no live instance and the
	// channel has whenEmpty: fail. The wrapping error contains the service, channel, colour and
	// revision.
	errEmptyColor = errors.New("the request's colour has no live instance")
)

// Service is one service with the instances that this process sees. All methods may be called
// concurrently.
type Service struct {
	name         string
	tracer       *tracing.Tracer
	instanceList route.List[*model.Instance]
	callStarter  route.Starter
}

// Open watches a service in Nacos until the client's Shutdown. An empty group is the default group.
// The report of the process then includes whether it sees every registered colour of the service.
// While Nacos is unreachable, Open succeeds, and [Call.Pick] returns [ErrNoInstance] until the
// first list arrives, unless the process has saved one.
//
// naming is the result of registry.Follow, or of registry.Decorate in a process that registers
// nothing.
func Open(tracer *tracing.Tracer, naming *registry.Naming, group, name string) (*Service, error) {
	return OpenFunc(tracer, name, func(deliver func([]model.Instance)) error {
		param := &vo.SubscribeParam{ServiceName: name, GroupName: group, SubscribeCallback: func(list []model.Instance, err error) {
			if err == nil {
				deliver(list)
			}
		}}
		if err := naming.Subscribe(param); err != nil {
			return err
		}
		tracer.Client().OnShutdown(sdk.StopClients, "watch "+name, func(context.Context) error {
			_ = naming.Unsubscribe(param) // the connection ends anyway
			return nil
		})
		return nil
	})
}

// OpenFunc works like [Open] with a subscription of the caller, which delivers one list at a time.
func OpenFunc(tracer *tracing.Tracer, name string, subscribe func(deliver func([]model.Instance)) error) (*Service, error) {
	s := &Service{name: name, tracer: tracer}
	s.instanceList.Expect(name, s.defaultService())
	if err := subscribe(s.setInstances); err != nil {
		return nil, fmt.Errorf("bluegreen: failed to watch service %s: %w", name, err)
	}
	client := tracer.Client()
	client.AddPart("pick", servicePart{s})
	client.AddPart(inventory.Section, sdk.SectionFunc(inventory.Part(func() inventory.Inventory { return inventory.Inventory{References: []string{s.defaultService()}} })))
	client.AddPart(inventory.UnresolvedSection, sdk.SectionFunc(func() any {
		return inventory.Unresolved(map[inventory.Reference]bool{{Name: s.defaultService()}: len(s.instanceList.All()) > 0})
	}))
	return s, nil
}

// defaultService returns the service of instances that name none.
func (s *Service) defaultService() string { return recordname.Service(s.name) }

// servicePart makes the service a part of the process that follows the rules.
type servicePart struct{ *Service }

var _ sdk.Observer = servicePart{}

// Behind implements sdk.Part.
func (p servicePart) Behind(ch *sdk.Channel) []sdk.Blocker { return p.instanceList.Blind(ch) }

// Observe implements sdk.Observer.
func (p servicePart) Observe() (seen sdk.Sights) {
	if v := p.instanceList.View(); v != nil {
		v.Sights(&seen, func(in *model.Instance) (string, bool) { return addressOf(in), true })
	}
	return seen
}

func addressOf(in *model.Instance) string {
	return net.JoinHostPort(in.Ip, strconv.FormatUint(in.Port, 10))
}

// setInstances replaces the list of instances. It is the callback of the subscription.
func (s *Service) setInstances(list []model.Instance) {
	instances := make([]*model.Instance, 0, len(list))
	for i := range list {
		if list[i].Enable && list[i].Healthy {
			in := list[i]
			instances = append(instances, &in)
		}
	}
	s.instanceList.Set(instances, s.classify)
	s.tracer.Client().Recheck()
}

func (s *Service) classify(in *model.Instance) view.Class {
	color, _ := sdk.ParseColor(in.Metadata[registry.KeyColor]) // an unknown colour counts as neutral
	name := in.Metadata[registry.KeyService]
	if name == "" {
		name = s.defaultService()
	}
	return view.Class{Service: name, Color: color, Lane: in.Metadata[registry.KeyLane], Version: in.Metadata[registry.KeyVersion]}
}

// Call is one call with all its attempts. All methods may be called concurrently.
type Call struct {
	service *Service
	call    *route.Call // nil: no decisions are necessary
}

// Begin starts a call of the request in ctx. If ctx has no request, the call is a new request, and
// Begin decides it. Send the call with the returned context, which contains the trail of the
// request. The caller must end the call with End.
func (s *Service) Begin(ctx context.Context) (context.Context, *Call) {
	s.tracer.Wait(ctx)
	ctx, trail := s.tracer.StartCall(ctx, s.name, nil)
	c := &Call{service: s}
	if trail != nil {
		c.call = s.callStarter.Start(ctx, s.tracer, trail)
	}
	return ctx, c
}

// Attempted counts the result of an attempt on the instance that [Call.Pick] returned last. The gate
// health so sees the failures of a service that hangs or has no SDK. [Service.Transport] counts its own attempts.
func (c *Call) Attempted(hasFailed bool) {
	if c.call != nil {
		c.call.Attempted(hasFailed)
	}
}

// markRequestFailed marks the request as failed if the call is the whole request.
func (c *Call) markRequestFailed() {
	if c.call != nil {
		c.call.Fail()
	}
}

// End ends the call. It no longer counts as in flight.
func (c *Call) End() {
	if c.call != nil {
		c.call.End()
	}
}

// Pick returns an instance of the decided colour for one attempt, at random in proportion to the
// weights. Further attempts of the same call stay on the colour. The caller must not modify the
// instance's metadata.
//
// Pick may decide a channel for which the request has no decision yet. The text to send is
// therefore complete only after Pick.
func (c *Call) Pick() (model.Instance, error) { return c.pickExcept(nil) }

// pickExcept works like Pick, but skips the instances with the addresses.
func (c *Call) pickExcept(addresses []string) (model.Instance, error) {
	s := c.service
	instances := s.instanceList.Baseline(s.instanceList.All(), s.classify)
	if c.call != nil {
		p := route.Pick(c.call, s.instanceList.Among(s.instanceList.All(), s.classify))
		if d := p.Decision; d.Refused {
			return model.Instance{}, fmt.Errorf("bluegreen: service %s, channel %s: colour %s, decided at revision %d: %w", p.Service, d.Channel, d.From, d.Revision, errEmptyColor)
		}
		instances = p.Instances
	}
	if len(addresses) > 0 {
		instances = slices.DeleteFunc(slices.Clone(instances), func(in *model.Instance) bool { return slices.Contains(addresses, addressOf(in)) })
	}
	if in := pickByWeight(instances, rand.Float64()); in != nil {
		return *in, nil
	}
	return model.Instance{}, fmt.Errorf("bluegreen: service %s: %w", s.name, ErrNoInstance)
}

// pickByWeight picks an instance in proportion to the weights, or evenly if all are 0. at is a random
// number in [0,1).
func pickByWeight(instances []*model.Instance, at float64) *model.Instance {
	if len(instances) == 0 {
		return nil
	}
	total := 0.0
	for _, in := range instances {
		total += max(0, in.Weight)
	}
	if total == 0 {
		return instances[int(at*float64(len(instances)))]
	}
	left := at * total
	var last *model.Instance
	for _, in := range instances {
		if in.Weight <= 0 {
			continue
		}
		if last = in; left < in.Weight {
			break
		}
		left -= in.Weight
	}
	return last
}
