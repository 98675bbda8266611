package registry

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) {
	leakcheck.Main(m)
}

// fakeNaming is an in-memory registry from the view of one client.
type fakeNaming struct {
	naming_client.INamingClient

	mu                   sync.Mutex
	records              map[string][]vo.RegisterInstanceParam // by service
	otherClientInstances map[string][]model.Instance           // of other clients
	consoleWeights       map[string]float64                    // service → weight set in the console
	writes               int
	writeErr             error
	errAfterWrite        error // returned by a write that was executed
	refusesWrites        bool
	// isReconnected makes the client report a healthy server although writes fail.
	isReconnected bool
	// refusesListing makes the registry refuse to list instances. nacos-sdk-go returns an empty list in
	// this case.
	refusesListing bool
	closed         bool
}

func newFakeNaming() *fakeNaming {
	return &fakeNaming{records: map[string][]vo.RegisterInstanceParam{}, otherClientInstances: map[string][]model.Instance{}, consoleWeights: map[string]float64{}}
}

func (f *fakeNaming) put(service string, list []vo.RegisterInstanceParam) (bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.writes++
	if f.writeErr != nil {
		return false, f.writeErr
	}
	for _, p := range list {
		if f.refusesWrites || metadataLength(p.Metadata) > metadataLimit {
			return false, nil
		}
	}
	f.records[service] = list
	return f.errAfterWrite == nil, f.errAfterWrite
}

func (f *fakeNaming) RegisterInstance(p vo.RegisterInstanceParam) (bool, error) {
	return f.put(p.ServiceName, []vo.RegisterInstanceParam{p})
}

func (f *fakeNaming) BatchRegisterInstance(p vo.BatchRegisterInstanceParam) (bool, error) {
	return f.put(p.ServiceName, p.Instances)
}

func (f *fakeNaming) DeregisterInstance(p vo.DeregisterInstanceParam) (bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.records, p.ServiceName)
	return f.writeErr == nil, f.writeErr
}

func (f *fakeNaming) SelectAllInstances(p vo.SelectAllInstancesParam) ([]model.Instance, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.writeErr != nil || f.refusesListing {
		return nil, f.writeErr
	}
	list := append([]model.Instance(nil), f.otherClientInstances[p.ServiceName]...)
	for _, r := range f.records[p.ServiceName] {
		if !r.Enable {
			continue
		}
		w := r.Weight
		if o, ok := f.consoleWeights[p.ServiceName]; ok {
			w = o
		}
		list = append(list, model.Instance{Ip: r.Ip, Port: r.Port, Weight: w, Enable: true, Healthy: true, Metadata: r.Metadata})
	}
	return list, nil
}

// GetService returns a service without a name if the server has refused to list the service.
func (f *fakeNaming) GetService(p vo.GetServiceParam) (model.Service, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.refusesListing {
		return model.Service{}, nil
	}
	return model.Service{Name: p.ServiceName}, nil
}

func (f *fakeNaming) CloseClient() { f.closed = true }

// get returns the first record of a service.
func (f *fakeNaming) get(service string) vo.RegisterInstanceParam {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.records[service]) == 0 {
		return vo.RegisterInstanceParam{}
	}
	return f.records[service][0]
}

func (f *fakeNaming) writeCount() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.writes
}

func (f *fakeNaming) set(change func(*fakeNaming)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(f)
}

// testProcess is a process with one record in a synctest bubble.
type testProcess struct {
	t        *testing.T
	fake     *fakeNaming
	source   *sdk.MemorySource
	client   *sdk.Client
	naming   *Naming
	revision int64
}

const (
	service = "providers:x.order::"
	jitter  = 5 * time.Second
)

// runWithFakeClock runs a test with a blue process of the service order. first contains the first rules;
// with nil, the source is unavailable.
func runWithFakeClock(t *testing.T, first *sdk.Channel, test func(*testProcess)) {
	runWithColor(t, sdk.Blue, first, test)
}

func runWithColor(t *testing.T, color sdk.Color, first *sdk.Channel, test func(*testProcess)) {
	synctest.Test(t, func(t *testing.T) {
		b := &testProcess{t: t, fake: newFakeNaming()}
		var err error
		if b.source, err = sdk.NewMemorySource(); err != nil {
			t.Fatal(err)
		}
		if first == nil {
			b.source.SetError(errors.New("down"))
		} else {
			b.publish(first)
		}
		b.client = sdktest.NewClient(t, sdk.Identity{Service: "order", Color: color, Version: "v1"}, b.source)
		b.naming = Decorate(b.fake, b.client)
		defer func() {
			if err := b.client.Shutdown(context.Background()); err != nil {
				t.Errorf("shutdown: %v", err)
			}
		}()
		synctest.Wait()
		test(b)
	})
}

func (b *testProcess) publish(ch *sdk.Channel) {
	b.t.Helper()
	b.revision++
	ch = ch.Clone()
	ch.Revision = b.revision
	doc, err := ch.Document()
	if err != nil {
		b.t.Fatal(err)
	}
	ix := sdk.Index{APIVersion: sdk.APIVersion, Revision: b.revision + 1, Channels: map[string]int64{ch.Name: ch.Revision}}
	index, err := ix.Document()
	if err != nil {
		b.t.Fatal(err)
	}
	b.source.Put(sdk.ChannelDataID(ch.Name), doc)
	b.source.Put(catalog.Index, index)
}

// advanceClock lets the given time pass.
func (b *testProcess) advanceClock(d time.Duration) {
	time.Sleep(d) // in the bubble
	synctest.Wait()
}

func (b *testProcess) register() {
	b.t.Helper()
	ok, err := b.naming.RegisterInstance(registerParam())
	if !ok || err != nil {
		b.t.Fatalf("register: %t, %v", ok, err)
	}
}

func (b *testProcess) wantRecord(enabled bool, weight float64, meta string) {
	b.t.Helper()
	got := b.fake.get(service)
	if got.Enable != enabled || got.Weight != weight || got.Metadata["weight"] != meta {
		b.t.Errorf("record is enabled=%t weight=%g meta=%q, want %t %g %q", got.Enable, got.Weight, got.Metadata["weight"], enabled, weight, meta)
	}
}

func registerParam() vo.RegisterInstanceParam {
	return vo.RegisterInstanceParam{
		Ip: "10.0.0.1", Port: 20000, ServiceName: service, Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
		Metadata: map[string]string{"application": "order", "weight": "0"},
	}
}

func greenInstances() []model.Instance {
	return []model.Instance{{Ip: "10.0.0.2", Port: 20000, Enable: true, Healthy: true, Metadata: map[string]string{KeyColor: "green"}}}
}

func channelWithShares(blue, green int, stageBlue, stageGreen sdk.Stage) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: sdk.PerColor[sdk.Stage]{Blue: stageBlue, Green: stageGreen}, WhenEmpty: sdk.UseOther,
	}
}

func stringOfLength(n int) string { return strings.Repeat("x", n) }
