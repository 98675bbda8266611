package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrRegistered is returned by [Follow] for a service that the naming client has already
// registered. A connection to Nacos has one slot per service, so a second registration would
// replace the first one.
var ErrRegistered = errors.New("the naming client has already registered this service; pass all instances of the service in one call")

// DefaultFarewell is the time for which a shutdown waits after it has removed the records of
// [Follow]. Nacos notifies the callers half a second after the removal.
const DefaultFarewell = time.Second

// decoratedClients holds the naming clients that [Follow] has decorated, until they are shut down.
var decoratedClients struct {
	sync.Mutex
	by map[naming_client.INamingClient]*Naming
}

// Follow registers instances that a program registers in Nacos itself, such as those of an HTTP or
// gRPC server, and makes them follow the rules. The rules determine enabled flag, weight and
// metadata at the first write and after each change, until [sdk.Client.Shutdown] removes the
// instances.
//
// The weight in the params applies until the rules set one, see [Wanted]. For a process without a
// colour it always applies. An instance without a weight takes that of the other instances, and at
// least 1. Follow ignores Enable, Healthy and Ephemeral in the params, and treats
// them as true.
//
// Follow waits up to 3 s for the rules, so that the first registration already follows them. Call
// it when the server listens. A shutdown removes the instances before it runs the hooks of
// sdk.StopRPC.
//
// Put several instances of one service, such as two ports, into one call. For other services, call
// Follow again with the same naming client or with the result. It returns [ErrRegistered] for a
// service that is already registered. Only the first call for a naming client uses opts, which
// should contain [WithServers]. The caller closes the naming client, after the Shutdown of the
// SDK's client.
func Follow(client *sdk.Client, inner naming_client.INamingClient, instances []vo.RegisterInstanceParam, opts ...Option) (*Naming, error) {
	records, err := groupByService(instances)
	if err != nil {
		return nil, fmt.Errorf("bluegreen: invalid instance to register: %w", err)
	}
	if err := client.WaitLoaded(context.Background()); err != nil {
		client.Logger().Warn("bluegreen: the traffic rules are not loaded; registering without them", "error", err)
	}
	n := decorateOnce(client, inner, opts)
	n.awaitProvidersInRelease()
	for i, r := range records {
		if _, err := n.register(r); err != nil {
			_ = n.rollBackRecord(r) // Nacos does not have the record, or still has the earlier registration of the service
			for _, done := range records[:i] {
				err = errors.Join(err, n.rollBackRecord(done))
			}
			return nil, fmt.Errorf("bluegreen: failed to register service %s: %w", r.service, err)
		}
	}
	return n, nil
}

// decorateOnce returns the decorated form of a naming client, and creates it at the first call. If
// inner is itself a [Naming], it returns inner.
func decorateOnce(client *sdk.Client, inner naming_client.INamingClient, opts []Option) *Naming {
	if n, ok := inner.(*Naming); ok {
		return n
	}
	opts = append([]Option{WithFarewell(DefaultFarewell)}, opts...)
	if !reflect.TypeOf(inner).Comparable() {
		return Decorate(inner, client, opts...)
	}
	decoratedClients.Lock()
	defer decoratedClients.Unlock()
	if n := decoratedClients.by[inner]; n != nil {
		return n
	}
	n := Decorate(inner, client, opts...)
	if decoratedClients.by == nil {
		decoratedClients.by = map[naming_client.INamingClient]*Naming{}
	}
	decoratedClients.by[inner] = n
	client.OnShutdown(sdk.StopClients, "registry", func(context.Context) error {
		decoratedClients.Lock()
		defer decoratedClients.Unlock()
		delete(decoratedClients.by, inner)
		return nil
	})
	return n
}

// groupByService returns one record per service with all its instances, in the given order.
func groupByService(instances []vo.RegisterInstanceParam) ([]*record, error) {
	if len(instances) == 0 {
		return nil, errors.New("no instances")
	}
	var records []*record
	byKey := map[recordKey]*record{}
	for _, p := range instances {
		switch {
		case p.ServiceName == "":
			return nil, errors.New("the service name is empty")
		case !isProviderService(p.ServiceName):
			return nil, fmt.Errorf("service name %s does not belong to a provider", p.ServiceName)
		case p.Ip == "" || p.Port == 0:
			return nil, fmt.Errorf("service %s needs an IP address and a port, got address %q and port %d", p.ServiceName, p.Ip, p.Port)
		}
		p.Enable, p.Healthy, p.Ephemeral = true, true, true
		key := newRecordKey(p.GroupName, p.ServiceName)
		r := byKey[key]
		if r == nil {
			r = &record{service: p.ServiceName, group: p.GroupName, mustNotReplaceExisting: true, batchParam: &vo.BatchRegisterInstanceParam{ServiceName: p.ServiceName, GroupName: p.GroupName}}
			byKey[key] = r
			records = append(records, r)
		}
		r.takesPeerWeight = r.takesPeerWeight || p.Weight <= 0
		r.batchParam.Instances = append(r.batchParam.Instances, p)
	}
	for _, r := range records {
		if len(r.batchParam.Instances) == 1 {
			r.singleParam, r.batchParam = &r.batchParam.Instances[0], nil
		}
	}
	return records, nil
}

// rollBackRecord removes a record after a failed [Follow]. It does nothing if another record has the same
// name.
func (n *Naming) rollBackRecord(r *record) error {
	n.writeMu.Lock()
	defer n.writeMu.Unlock()
	n.mu.Lock()
	ours := n.records[newRecordKey(r.group, r.service)] == r
	if ours {
		delete(n.records, newRecordKey(r.group, r.service))
	}
	n.mu.Unlock()
	if !ours {
		return nil
	}
	n.admission.Withdraw()
	return n.deregister(context.Background(), r)
}

// WithServers sets the address of the registry. Pass the same values that created the naming
// client. Before the process disables its own instances, it checks that the other colour is live.
// With this option it reads the registry itself on a separate connection, and does not rely on the
// last push to a subscription. It also reports the namespace, so that the command finds its records.
func WithServers(servers []constant.ServerConfig, client constant.ClientConfig) Option {
	return optionFunc(func(c *config) {
		c.namespace = cmp.Or(client.NamespaceId, constant.DEFAULT_NAMESPACE_ID)
		c.location = client.Endpoint + " " + c.namespace
		for _, s := range servers {
			c.location += fmt.Sprintf(" %s:%d", s.IpAddr, s.Port)
		}
		c.reader = func() (Reader, error) { return naming.Open(slices.Clone(servers), client) }
	})
}

// WithFarewell sets how long a shutdown waits after it has removed the records. In this time the
// callers learn of the removal, while the program still responds. The default is 0 for [Decorate],
// because frameworks wait themselves, and [DefaultFarewell] for [Follow].
func WithFarewell(d time.Duration) Option {
	return optionFunc(func(c *config) { c.deregisterWait = d })
}
