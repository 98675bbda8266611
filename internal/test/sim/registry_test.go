package sim

import (
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/internal/test/namingmodel"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// keyBoot is the key of the metadata by which callers find the process of an instance.
const keyBoot = "boot"

// registryServer is the registry with the processes that own its records.
type registryServer struct {
	namingmodel.Registry
	owners  sync.Map   // processes by boot ID
	writeMu sync.Mutex // held from a write until the checker has seen its result
}

// instance is one process of a service in the list of a caller.
type instance struct {
	process *process
	service string
	color   sdk.Color
}

func classify(i instance) view.Class {
	return view.Class{Service: i.service, Color: i.color, Version: i.process.id.Version}
}

// subscription is the list of one service in one caller.
type subscription struct {
	list route.List[instance]

	mu      sync.Mutex
	weights map[instance]float64
}

func (p *process) subscribe(service string) *subscription {
	s := &subscription{}
	err := p.nacos.Subscribe(&vo.SubscribeParam{ServiceName: service, SubscribeCallback: func([]model.Instance, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		// Pushes of one instant may overtake each other, so the list comes from the client.
		hosts, _ := p.nacos.Client.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: service})
		var instances []instance
		s.weights = map[instance]float64{}
		for _, in := range hosts {
			owner, _ := p.sim.registry.owners.Load(in.Metadata[keyBoot])
			color, _ := sdk.ParseColor(in.Metadata[registry.KeyColor])
			i := instance{owner.(*process), in.Metadata[registry.KeyService], color}
			instances = append(instances, i)
			s.weights[i] = in.Weight
		}
		s.list.Set(instances, classify)
		if p.client != nil {
			p.client.Recheck()
		}
	}})
	if err != nil {
		p.sim.fatal(err)
	}
	return s
}

// weight returns the weight of an instance in the list.
func (s *subscription) weight(i instance) float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.weights[i]
}

// naming is the registry client of one process, and its [namingmodel.Link].
type naming struct {
	*namingmodel.Client
	process *process
	written vo.RegisterInstanceParam // the last record
}

func newNaming(p *process) *naming {
	n := &naming{process: p}
	n.Client = p.sim.registry.NewClient(n)
	p.sim.registry.owners.Store(p.id.Boot, p)
	return n
}

func (n *naming) IsUp() bool { return !n.process.isDisconnected.Load() }

func (n *naming) Request(serve func() error) error {
	if !n.IsUp() {
		return errDisconnected
	}
	return serve()
}

func (n *naming) PushDelay(service string) (time.Duration, bool) {
	p, cfg := n.process, &n.process.sim.cfg
	if cfg.losesMessages && p.random("lost view", cfg.limits.pushesPerLoss) == 0 {
		return 60*tick + p.delay("heal", 60), true
	}
	return p.viewDelay(service), false
}

// RegisterInstance passes each write to the checker.
func (n *naming) RegisterInstance(param vo.RegisterInstanceParam) (bool, error) {
	p, w := n.process, n.process.sim
	if w.cfg.disabled.disabledFirstRegistration && !p.hasRules.Load() {
		param.Enable = true
	}
	w.registry.writeMu.Lock()
	defer w.registry.writeMu.Unlock()
	ok, err := n.Client.RegisterInstance(param)
	if ok {
		w.checker.onRegistryWrite(p, n.written, param, n.written.ServiceName != "", len(w.registry.List(param.ServiceName)))
		n.written = param
	}
	return ok, err
}

// SelectAllInstances reads the current state of the server, and delays its answer.
func (n *naming) SelectAllInstances(param vo.SelectAllInstancesParam) ([]model.Instance, error) {
	if !n.IsUp() {
		return nil, errDisconnected
	}
	list := n.process.sim.registry.List(param.ServiceName)
	time.Sleep(n.process.checkDelay())
	return list, nil
}

// drop removes the record, as the server does some time after it has lost the connection.
func (n *naming) drop() {
	n.process.sim.registry.writeMu.Lock()
	defer n.process.sim.registry.writeMu.Unlock()
	n.Conn.Drop()
}
