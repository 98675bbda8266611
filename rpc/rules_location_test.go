package rpc

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/metadata/report"
	dubboregistry "dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// referenceURL returns the URL with which a reference to the interface reaches its registry.
func referenceURL(iface, registry string, file map[string]*global.ReferenceConfig) *common.URL {
	url := common.NewURLWithOptions(common.WithParamsValue(constant.RegistryIdKey, registry))
	url.SubURL = common.NewURLWithOptions(common.WithParamsValue(constant.InterfaceKey, iface),
		common.WithAttribute(constant.ConsumerConfigKey, &global.ConsumerConfig{References: file}))
	return url
}

func TestSearchHasOnlyTheFirstReference(t *testing.T) {
	registryOf := map[string]string{"Order": "own", "Stock": "own", "User": "shared", "Wallet": "bank"}
	file := map[string]*global.ReferenceConfig{"Direct": {URL: "tri://a:1"}}
	for name, registry := range registryOf {
		file[name] = &global.ReferenceConfig{InterfaceName: name, RegistryIDs: []string{registry}}
	}
	for _, c := range []struct {
		references string
		file       map[string]*global.ReferenceConfig
		want, due  string
	}{
		{"User Order", nil, "shared", "User"},
		{"Order User", nil, "own", "Order"},
		{"User Order Wallet", file, "own", "Order"},
		{"Stock User Order", file, "own", "Stock"},
		{"Wallet User", file, "shared", ""},
		{"User Wallet", file, "shared", ""},
	} {
		var s rulesSearch
		var due string
		for name := range strings.FieldsSeq(c.references) {
			if s.addReference(referenceURL(name, registryOf[name], c.file)) {
				due += name
			}
		}
		if got := s.registries(); len(got) != 1 || got[0].id != c.want || due != c.due {
			t.Errorf("%s, with a file %t: got %v, due at %q; want %s, due at %q", c.references, c.file != nil, got, due, c.want, c.due)
		}
	}
}

// undecidedHost notes when it must choose.
type undecidedHost struct {
	appHost
	chosenAt time.Time
}

func (h *undecidedHost) NeedsNacos() bool { return h.chosenAt.IsZero() }

func (h *undecidedHost) ChooseNacos(_ []nacos.Config, mayWait bool) (bool, error) {
	if !mayWait {
		h.chosenAt = time.Now()
	}
	return !mayWait, nil
}

func newUndecidedInterceptor(t *testing.T, color sdk.Color) (*registryInterceptor, *undecidedHost) {
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	client, host := sdktest.NewClient(t, sdk.Identity{Service: "order", Color: color}, source), &undecidedHost{}
	return &registryInterceptor{adapter: &Installed{tracer: tracing.New(client)}, host: host}, host
}

func TestSearchWaitsForTheEndOfTheWarmUp(t *testing.T) {
	for warmUp, want := range map[time.Duration]time.Duration{0: 3 * time.Second, 5 * time.Second: 8 * time.Second, time.Hour: time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			f, host := newUndecidedInterceptor(t, sdk.Blue)
			began := time.Now()
			if err := f.locateRules(nil, func(*common.URL) bool { return true }); err != nil {
				t.Fatal(err)
			}
			time.Sleep(warmUp)
			f.adapter.tracer.Client().Process().Readiness.EndWarmUp()
			time.Sleep(time.Hour)
			f.mu.Lock()
			defer f.mu.Unlock()
			if got := host.chosenAt.Sub(began); got != want {
				t.Errorf("after a warm-up of %v: got the choice after %v, want %v", warmUp, got, want)
			}
		})
	}
}

func TestOnlyAProviderWithAColourNeedsNacos(t *testing.T) {
	for _, c := range []struct {
		color    sdk.Color
		services int32
		isReady  bool
	}{{sdk.Blue, 1, false}, {sdk.Blue, 0, true}, {sdk.Neutral, 1, true}} {
		f, _ := newUndecidedInterceptor(t, c.color)
		f.adapter.exportedServices.Store(c.services)
		if err := f.checkProvider(); (err == nil) != c.isReady {
			t.Errorf("%+v: got the error %v", c, err)
		}
	}
}

// unopenedSource is a source whose location is still unknown.
type unopenedSource struct{ sdk.Source }

func (unopenedSource) Opened() <-chan struct{} { return nil }

func (unopenedSource) Load(context.Context, string) (string, error) {
	return "", errors.New("the source is not open")
}

// reportFactoryFunc runs when dubbo-go connects to a metadata report.
type reportFactoryFunc func()

func (f reportFactoryFunc) CreateMetadataReport(*common.URL) report.MetadataReport {
	f()
	return nil
}

func TestProcessIsNotReadyWhileItsServerConnectsToAMetadataReport(t *testing.T) {
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "order"}, unopenedSource{source})
	f := &registryInterceptor{adapter: &Installed{tracer: tracing.New(client)}, host: &undecidedHost{}}
	result := make(chan error)
	extension.SetMetadataReportFactory(constant.EtcdV3Key, func() report.MetadataReportFactory {
		return reportFactoryFunc(func() {
			result <- f.checkSearch()
			runtime.Goexit() // so that the server opens no port
		})
	})
	f.prepareSearch()
	shutdown := global.DefaultShutdownConfig()
	shutdown.InternalSignal = new(false) // its goroutine would never end
	srv, err := server.NewServer(server.SetServerShutdown(shutdown), server.WithServerRegistry(dubboregistry.WithEtcdV3(), dubboregistry.WithAddress("127.0.0.1:1")))
	if err != nil {
		t.Fatal(err)
	}
	go extension.GetMetadataReportFactory(constant.EtcdV3Key).CreateMetadataReport(nil)
	if err := <-result; err != nil {
		t.Errorf("while a client connects: got %v, want that the process may be ready", err)
	}
	go func() { t.Errorf("the server has ended with %v", srv.Serve()) }()
	if err := <-result; err == nil {
		t.Error("while the server connects: got no error, want that the process is not ready")
	}
}
