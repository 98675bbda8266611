package nacosconformance

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

const namingGroup = "CONFORMANCE"

func (s *suite) uniqueService(what string) Service {
	return Service{Group: namingGroup, Name: s.uniqueName(what)}
}

// instance contains the values that a client registers.
type instance struct {
	ip         string
	port       uint64
	weight     float64
	isDisabled bool
	meta       map[string]string
	cluster    string
}

func (i instance) record() record {
	return recordOf(model.Instance{Ip: i.ip, Port: i.port, Weight: i.weight, Enable: !i.isDisabled, Metadata: i.meta})
}

func (i instance) registerParam(svc Service) vo.RegisterInstanceParam {
	return vo.RegisterInstanceParam{
		ServiceName: svc.Name, GroupName: svc.Group, Ip: i.ip, Port: i.port, Weight: i.weight, Enable: !i.isDisabled,
		Healthy: true, Ephemeral: true, Metadata: maps.Clone(i.meta), ClusterName: i.cluster,
	}
}

func register(t testing.TB, c naming_client.INamingClient, svc Service, i instance) {
	t.Helper()
	if ok, err := c.RegisterInstance(i.registerParam(svc)); !ok || err != nil {
		t.Fatalf("register %s:%d: got %v, %v, want true", i.ip, i.port, ok, err)
	}
}

func updateInstance(t testing.TB, c naming_client.INamingClient, svc Service, i instance) {
	t.Helper()
	if ok, err := c.UpdateInstance(vo.UpdateInstanceParam(i.registerParam(svc))); !ok || err != nil {
		t.Fatalf("update %s:%d: got %v, %v, want true", i.ip, i.port, ok, err)
	}
}

func registerBatch(t testing.TB, c naming_client.INamingClient, svc Service, all ...instance) {
	t.Helper()
	p := vo.BatchRegisterInstanceParam{ServiceName: svc.Name, GroupName: svc.Group}
	for _, i := range all {
		p.Instances = append(p.Instances, i.registerParam(svc))
	}
	if ok, err := c.BatchRegisterInstance(p); !ok || err != nil {
		t.Fatalf("batch: got %v, %v, want true", ok, err)
	}
}

// awaitAdminList waits until the console shows exactly the given records.
func (s *suite) awaitAdminList(t testing.TB, svc Service, want ...record) {
	t.Helper()
	awaitNoProblem(t, "console list of "+svc.Name, func() string {
		got, err := s.Admin.Instances(context.Background(), svc)
		if err != nil {
			return err.Error()
		}
		return diffInstances(got, want)
	})
}

// awaitQueryResult waits until a new client without a subscription receives exactly the given records.
func (s *suite) awaitQueryResult(t testing.TB, svc Service, want ...record) {
	t.Helper()
	awaitNoProblem(t, "query of "+svc.Name, func() string {
		c := s.namingClient(t, svc.Namespace)
		defer closeInBackground(c.CloseClient)
		got, err := c.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: svc.Name, GroupName: svc.Group})
		if err != nil {
			return err.Error()
		}
		return diffInstances(got, want)
	})
}

func (s *suite) testRegisterAndUpdate(t *testing.T) {
	svc, owner := s.uniqueService("update"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1, meta: map[string]string{"color": "blue", "v": "1"}}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	got := w.lastList()[0]
	if want := svc.Group + "@@" + svc.Name; got.ServiceName != want || got.ClusterName != "DEFAULT" || !got.Healthy || !got.Ephemeral {
		t.Errorf("instance: got %+v, want service name %q, cluster DEFAULT, healthy and ephemeral", got, want)
	}
	in.weight = 5
	updateInstance(t, owner, svc, in)
	w.awaitInstances(t, "weight", in.record())
	in.meta = map[string]string{"color": "green"}
	updateInstance(t, owner, svc, in)
	w.awaitInstances(t, "metadata is replaced, not merged", in.record())
	s.awaitQueryResult(t, svc, in.record())
	s.awaitAdminList(t, svc, in.record())
}

// testMetadataLimit tests that the server refuses metadata that is too long. The client returns no
// error, and the existing record remains unchanged.
func (s *suite) testMetadataLimit(t *testing.T) {
	svc, owner := s.uniqueService("limit"), s.namingClient(t, "")
	fits := instance{ip: "10.0.0.1", port: 20000, weight: 1, meta: map[string]string{"key": strings.Repeat("x", 1021)}}
	register(t, owner, svc, fits)
	s.awaitAdminList(t, svc, fits.record())
	wide := fits
	wide.meta = map[string]string{"key": strings.Repeat("\u84dd", 1021)} // the limit counts characters, not bytes
	updateInstance(t, owner, svc, wide)
	s.awaitAdminList(t, svc, wide.record())
	long := fits
	long.meta = map[string]string{"key": strings.Repeat("x", 1021), "k": ""}
	refused := func(call string, ok bool, err error) {
		if ok || err != nil {
			t.Errorf("%s with 1025 characters of metadata: got %v, %v, want false without an error", call, ok, err)
		}
	}
	ok, err := owner.UpdateInstance(vo.UpdateInstanceParam(long.registerParam(svc)))
	refused("update", ok, err)
	ok, err = owner.RegisterInstance(long.registerParam(svc))
	refused("register", ok, err)
	ok, err = owner.BatchRegisterInstance(vo.BatchRegisterInstanceParam{
		ServiceName: svc.Name, GroupName: svc.Group, Instances: []vo.RegisterInstanceParam{fits.registerParam(svc), long.registerParam(svc)},
	})
	refused("batch", ok, err)
	s.awaitAdminList(t, svc, wide.record())
}

func (s *suite) testDisabledInstanceIsHidden(t *testing.T) {
	svc := s.uniqueService("disabled")
	one, two := s.namingClient(t, ""), s.namingClient(t, "")
	a := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	b := instance{ip: "10.0.0.2", port: 20000, weight: 1}
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	register(t, one, svc, a)
	register(t, two, svc, b)
	w.awaitInstances(t, "both", a.record(), b.record())
	a.isDisabled = true
	updateInstance(t, one, svc, a)
	w.awaitInstances(t, "one instance is disabled", b.record())
	s.awaitQueryResult(t, svc, b.record())
	s.awaitAdminList(t, svc, a.record(), b.record())
	b.isDisabled = true
	updateInstance(t, two, svc, b)
	w.awaitInstances(t, "the last instance is disabled")
	s.awaitAdminList(t, svc, a.record(), b.record())
	late := s.subscribe(t, s.namingClient(t, ""), svc)
	a.isDisabled, a.weight = false, 3
	updateInstance(t, one, svc, a)
	w.awaitInstances(t, "enabled again", a.record())
	late.awaitInstances(t, "enabled again", a.record())
	born := s.uniqueService("born-disabled")
	wb := s.subscribe(t, s.namingClient(t, ""), born)
	register(t, one, born, instance{ip: "10.0.0.9", port: 1, weight: 1, isDisabled: true})
	shown := instance{ip: "10.0.0.8", port: 1, weight: 1}
	register(t, two, born, shown)
	wb.awaitInstances(t, "only the enabled instance is listed", shown.record())
	for _, list := range wb.receivedLists() {
		if slices.ContainsFunc(list, func(in model.Instance) bool { return in.Ip == "10.0.0.9" }) {
			t.Errorf("an instance that was registered disabled was pushed: %+v", list)
		}
	}
}

func (s *suite) testWeightsAreExact(t *testing.T) {
	svc, owner := s.uniqueService("weights"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000}
	for _, in.weight = range []float64{1, 0.01, 99.5, 100_000, 0} {
		updateInstance(t, owner, svc, in)
		w.awaitInstances(t, fmt.Sprintf("weight %v", in.weight), in.record())
	}
}

func (s *suite) testOneInstancePerConnection(t *testing.T) {
	svc, owner := s.uniqueService("slot"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	a := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	b := instance{ip: "10.0.0.2", port: 20001, weight: 2}
	register(t, owner, svc, a)
	w.awaitInstances(t, "first", a.record())
	register(t, owner, svc, b)
	w.awaitInstances(t, "the second instance replaces the first", b.record())
	s.awaitAdminList(t, svc, b.record())
}

func (s *suite) testTwoClientsRegisterSameAddress(t *testing.T) {
	svc, owner, other := s.uniqueService("two"), s.namingClient(t, ""), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	register(t, owner, svc, in)
	w.awaitInstances(t, "the owner's", in.record())
	own := in.record()
	in.weight = 7
	updateInstance(t, other, svc, in)
	w.awaitInstances(t, "an update by a second client creates a second record", own, in.record())
	other.CloseClient()
	w.awaitInstances(t, "only the record of the first client remains", own)
}

func (s *suite) testBatchRegistration(t *testing.T) {
	svc, owner := s.uniqueService("batch"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	a := instance{ip: "10.0.0.1", port: 1, weight: 1, meta: map[string]string{"p": "tri"}}
	b := instance{ip: "10.0.0.1", port: 2, weight: 2, meta: map[string]string{"p": "dubbo"}}
	c := instance{ip: "10.0.0.1", port: 3, weight: 3, isDisabled: true, meta: map[string]string{"p": "rest"}}
	registerBatch(t, owner, svc, a, b, c)
	w.awaitInstances(t, "batch", a.record(), b.record())
	s.awaitAdminList(t, svc, a.record(), b.record(), c.record())
	c.isDisabled = false
	registerBatch(t, owner, svc, b, c)
	w.awaitInstances(t, "the batch of instances is replaced", b.record(), c.record())
	b.weight = 9
	updateInstance(t, owner, svc, b)
	w.awaitInstances(t, "an update replaces the batch with one instance", b.record())
	s.awaitAdminList(t, svc, b.record())
}

func (s *suite) testPushesAreMerged(t *testing.T) {
	svc, owner := s.uniqueService("merged"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	before, begin := len(w.receivedLists()), time.Now()
	for n := range 10 {
		in.weight = float64(n + 2)
		updateInstance(t, owner, svc, in)
	}
	w.awaitInstances(t, "the last value wins", in.record())
	most := 2 + int(time.Since(begin)/s.PushDelay) // on a busy machine the updates extend over several delays
	if got := len(w.receivedLists()) - before; got > most {
		t.Errorf("ten updates in a row were pushed %d times, want at most %d", got, most)
	}
}

func (s *suite) testIdenticalUpdateIsNotDelivered(t *testing.T) {
	svc, owner := s.uniqueService("identical"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1, meta: map[string]string{"k": "v"}}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	before := len(w.receivedLists())
	updateInstance(t, owner, svc, in)
	updateInstance(t, owner, svc, in)
	in.weight = 2
	updateInstance(t, owner, svc, in)
	w.awaitInstances(t, "changed", in.record())
	if got := len(w.receivedLists()) - before; got != 1 {
		t.Errorf("two identical updates and one change: the watcher was called %d times, want 1", got)
	}
}

func deregister(t testing.TB, c naming_client.INamingClient, svc Service, i instance) {
	t.Helper()
	ok, err := c.DeregisterInstance(vo.DeregisterInstanceParam{
		ServiceName: svc.Name, GroupName: svc.Group, Ip: i.ip, Port: i.port, Ephemeral: true,
	})
	if !ok || err != nil {
		t.Fatalf("deregister %s:%d: got %v, %v, want true", i.ip, i.port, ok, err)
	}
}

func (s *suite) testDeregister(t *testing.T) {
	svc, owner, other := s.uniqueService("deregister"), s.namingClient(t, ""), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	a := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	b := instance{ip: "10.0.0.2", port: 20000, weight: 1}
	register(t, owner, svc, a)
	register(t, other, svc, b)
	w.awaitInstances(t, "both", a.record(), b.record())
	deregister(t, owner, svc, a)
	w.awaitInstances(t, "one left", b.record())
	deregister(t, other, svc, instance{ip: "10.9.9.9", port: 9})
	w.awaitInstances(t, "the connection's instance is removed, regardless of the address in the request")
	register(t, owner, svc, a)
	w.awaitInstances(t, "registered again", a.record())
}

func (s *suite) testClosedClientIsDeregistered(t *testing.T) {
	svc, owner, other := s.uniqueService("gone"), s.namingClient(t, ""), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	a := instance{ip: "10.0.0.1", port: 1, weight: 1}
	b := instance{ip: "10.0.0.1", port: 2, weight: 1}
	c := instance{ip: "10.0.0.3", port: 1, weight: 1}
	registerBatch(t, owner, svc, a, b)
	register(t, other, svc, c)
	w.awaitInstances(t, "all", a.record(), b.record(), c.record())
	owner.CloseClient()
	w.awaitInstances(t, "the instances of the closed client are removed", c.record())
	s.awaitAdminList(t, svc, c.record())
}

func (s *suite) testUnsubscribe(t *testing.T) {
	svc, owner, reader := s.uniqueService("unsubscribe"), s.namingClient(t, ""), s.namingClient(t, "")
	still := s.subscribe(t, s.namingClient(t, ""), svc)
	w := &subscription{}
	p := &vo.SubscribeParam{ServiceName: svc.Name, GroupName: svc.Group, SubscribeCallback: func(list []model.Instance, _ error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.lists = append(w.lists, list)
	}}
	if err := reader.Subscribe(p); err != nil {
		t.Fatal(err)
	}
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	if err := reader.Unsubscribe(p); err != nil {
		t.Fatal(err)
	}
	was := in.record()
	in.weight = 4
	updateInstance(t, owner, svc, in)
	still.awaitInstances(t, "updated", in.record())
	w.awaitInstances(t, "no more lists are pushed", was)
}

func (s *suite) testGroupAndNamespaceIsolation(t *testing.T) {
	name := s.uniqueName("spaces")
	services := []Service{
		{Group: "DEFAULT_GROUP", Name: name}, {Group: namingGroup, Name: name},
		{Namespace: s.Namespace, Group: "DEFAULT_GROUP", Name: name}, {Namespace: s.Namespace, Group: namingGroup, Name: name},
	}
	watches := make([]*subscription, len(services))
	for i, svc := range services {
		watches[i] = s.subscribe(t, s.namingClient(t, svc.Namespace), svc)
	}
	for i, svc := range services {
		owner := s.namingClient(t, svc.Namespace)
		in := instance{ip: "10.0.0.1", port: uint64(i + 1), weight: 1}
		register(t, owner, svc, in)
		watches[i].awaitInstances(t, "own", in.record())
		in.weight = 2
		updateInstance(t, owner, svc, in)
		watches[i].awaitInstances(t, "own updated", in.record())
		s.awaitAdminList(t, svc, in.record())
	}
	for i := range services {
		for _, list := range watches[i].receivedLists() {
			for _, in := range list {
				if in.Port != uint64(i+1) {
					t.Errorf("the watcher of %+v received instance %s:%d of another group or namespace", services[i], in.Ip, in.Port)
				}
			}
		}
	}
}

func (s *suite) testEmptyInstanceLists(t *testing.T) {
	svc, owner, reader := s.uniqueService("empty"), s.namingClient(t, ""), s.namingClient(t, "")
	got, err := reader.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: svc.Name, GroupName: svc.Group})
	if len(got) != 0 || err != nil {
		t.Errorf("a service without instances: got %v, %v, want an empty list", got, err)
	}
	w := s.subscribe(t, reader, svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	deregister(t, owner, svc, in)
	w.awaitInstances(t, "an empty list is pushed")
	s.awaitQueryResult(t, svc)
}

func (s *suite) testServiceList(t *testing.T) {
	owner := s.namingClient(t, "")
	group := s.uniqueName("GROUP")
	want := []string{s.uniqueName("list-a"), s.uniqueName("list-b")}
	for _, name := range want {
		register(t, owner, Service{Group: group, Name: name}, instance{ip: "10.0.0.1", port: 1, weight: 1})
	}
	slices.Sort(want)
	awaitNoProblem(t, "service list", func() string {
		got, err := owner.GetAllServicesInfo(vo.GetAllServiceInfoParam{GroupName: group, PageNo: 1, PageSize: 10})
		if err != nil {
			return err.Error()
		}
		slices.Sort(got.Doms)
		if !slices.Equal(got.Doms, want) || got.Count != int64(len(want)) {
			return fmt.Sprintf("got %d %q, want %q", got.Count, got.Doms, want)
		}
		return ""
	})
}
