package caller

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/remoting"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeRegistry is a registry in which every service immediately has instances. Their number is part of the
// interface name. It replaces Nacos, which has no influence on calls between two changes.
type fakeRegistry struct{ url *common.URL }

const fakeRegistryName = "fleet"

// Register has no effect, because there are only callers.
func (f *fakeRegistry) Register(*common.URL) error { return nil }

// UnRegister has no effect.
func (f *fakeRegistry) UnRegister(*common.URL) error { return nil }

// Subscribe has no effect, because the instances never change.
func (f *fakeRegistry) Subscribe(*common.URL, dubboregistry.NotifyListener) error { return nil }

// UnSubscribe has no effect.
func (f *fakeRegistry) UnSubscribe(*common.URL, dubboregistry.NotifyListener) error { return nil }

// GetURL returns the URL of the registry.
func (f *fakeRegistry) GetURL() *common.URL { return f.url }

// IsAvailable returns true.
func (f *fakeRegistry) IsAvailable() bool { return true }

// Destroy has no effect.
func (f *fakeRegistry) Destroy() {}

// LoadSubscribeInstances reports the instances.
func (f *fakeRegistry) LoadSubscribeInstances(consumer *common.URL, l dubboregistry.NotifyListener) error {
	iface := consumer.Service()
	n, err := strconv.Atoi(iface[strings.LastIndex(iface, "N")+1:])
	if err != nil {
		return fmt.Errorf("failed to parse the instance count in the interface name: %w", err)
	}
	events := make([]*dubboregistry.ServiceEvent, n)
	for i := range events {
		events[i] = &dubboregistry.ServiceEvent{Action: remoting.EventTypeUpdate, Service: providerURL(consumer.Protocol, iface, i)}
	}
	l.NotifyAll(events, func() {})
	return nil
}

// providerURL returns the URL of an instance with the parameters that dubbo-go writes. For interfaces
// with the prefix "sdk", it adds those of the SDK.
func providerURL(protocol, iface string, i int) *common.URL {
	params := map[string]string{
		"anyhost": "true", "application": "order", "bean.name": "Order", "category": "providers", "environment": "production", "export": "true",
		"interface": iface, "methods": dubbotest.Method, "module": "trade", "organization": "shop", "pid": "4711", "release": "dubbo-golang-3.3.2",
		"serialization": "protobuf", "side": "provider", "timestamp": "1763712000", "weight": strconv.Itoa(50 + i%5*50), "app.version": "1.2.3",
	}
	if strings.HasPrefix(iface, "sdk") {
		params[registry.KeyService], params[registry.KeyVersion], params[registry.KeyProto] = "order", "v1", registry.Proto
		params[registry.KeyMark] = "1"
		params[registry.KeyColor] = sdk.Colors[i%2].String()
	}
	opts := []common.Option{
		common.WithProtocol(protocol), common.WithIp(fmt.Sprintf("10.0.%d.%d", i/250, i%250)), common.WithPort("20000"), common.WithPath(iface),
	}
	for k, v := range params {
		opts = append(opts, common.WithParamsValue(k, v))
	}
	url := common.NewURLWithOptions(opts...)
	url.Location = url.Ip + ":" + url.Port
	return url
}

// noopProtocol is a protocol that answers calls immediately, without a provider.
type noopProtocol struct{ base.BaseProtocol }

// Refer returns an invoker.
func (*noopProtocol) Refer(url *common.URL) base.Invoker {
	return &noopInvoker{base.NewBaseInvoker(url)}
}

type noopInvoker struct{ *base.BaseInvoker }

// Invoke returns an empty result.
func (*noopInvoker) Invoke(context.Context, base.Invocation) result.Result {
	return &result.RPCResult{}
}

// sharedConnProtocol is the triple protocol with a single provider for all instances of a service. They share
// its connection, so that no connection is opened during a measurement.
type sharedConnProtocol struct {
	base.BaseProtocol
	port           string
	mu             sync.Mutex
	tripleInvokers map[string]base.Invoker // by interface
}

// Refer returns an invoker.
func (p *sharedConnProtocol) Refer(url *common.URL) base.Invoker {
	p.mu.Lock()
	defer p.mu.Unlock()
	iface := url.Service()
	if p.tripleInvokers[iface] == nil {
		to := url.Clone()
		to.Protocol, to.Ip, to.Port, to.Location = constant.TriProtocol, "127.0.0.1", p.port, "127.0.0.1:"+p.port
		p.tripleInvokers[iface] = extension.GetProtocol(constant.TriProtocol).Refer(to)
	}
	return &forwardingInvoker{base.NewBaseInvoker(url), p.tripleInvokers[iface]}
}

type forwardingInvoker struct {
	*base.BaseInvoker
	target base.Invoker
}

// Invoke calls the provider.
func (w *forwardingInvoker) Invoke(ctx context.Context, inv base.Invocation) result.Result {
	return w.target.Invoke(ctx, inv)
}

// Names of the protocols.
const (
	noopProtocolName       = "instant"
	sharedConnProtocolName = "shared"
)

// registerDubboExtensions registers the registry and the protocols in dubbo-go.
func registerDubboExtensions(port int) {
	p := &sharedConnProtocol{BaseProtocol: base.NewBaseProtocol(), port: strconv.Itoa(port), tripleInvokers: map[string]base.Invoker{}}
	extension.SetProtocol(sharedConnProtocolName, func() base.Protocol { return p })
	extension.SetRegistry(fakeRegistryName, func(url *common.URL) (dubboregistry.Registry, error) { return &fakeRegistry{url}, nil })
	extension.SetProtocol(noopProtocolName, func() base.Protocol { return &noopProtocol{base.NewBaseProtocol()} })
}

// reference is a reference to an interface that the process calls.
type reference struct{ conn *client.Connection }

// serviceName returns the name of an interface with n instances.
func serviceName(prefix string, n int) string { return fmt.Sprintf("%s.OrderN%d", prefix, n) }

// newReference creates a reference to a service with n instances.
func newReference(t testing.TB, protocol, prefix string, n int, opts ...client.ReferenceOption) *reference {
	t.Helper()
	c, err := client.NewClient(client.WithClientNoCheck(), client.WithClientRequestTimeout(3*time.Second),
		client.WithClientRegistry(dubboregistry.WithRegistry(fakeRegistryName), dubboregistry.WithAddress("127.0.0.1:1"), dubboregistry.WithRegisterInterface(),
			dubboregistry.WithoutUseAsConfigCenter(), dubboregistry.WithoutUseAsMetaReport()))
	if err != nil {
		t.Fatal(err)
	}
	name := serviceName(prefix, n)
	conn, err := c.DialWithInfo(name, &client.ClientInfo{InterfaceName: name, MethodNames: []string{dubbotest.Method}}, append(opts, client.WithProtocol(protocol))...)
	if err != nil {
		t.Fatal(err)
	}
	r := &reference{conn}
	// A provider listens before all its services are available.
	eventually.NoError(t, "an answer from "+name, func() error { return r.call(t.Context()) })
	return r
}

func (r *reference) call(ctx context.Context) error {
	return r.conn.CallUnary(ctx, []any{wrapperspb.String("")}, new(wrapperspb.StringValue), dubbotest.Method)
}
