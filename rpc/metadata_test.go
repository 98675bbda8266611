package rpc_test

import (
	"bytes"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// hideMetadata makes Nacos answer the next reads of the metadata of order as if it had none. It returns the
// number of reads so far.
func (w *testRegistry) hideMetadata(hiddenReads int32) *atomic.Int32 {
	var reads atomic.Int32
	w.nacosServer.Control("ConfigQueryRequest", func(r devstack.Request) (bool, error) {
		isSecondCopy := bytes.Contains(r.Body, []byte(`"dataId":"order:`)) // dubbo-go reads it if the first one is missing
		return isSecondCopy || bytes.Contains(r.Body, []byte(`"dataId":"order"`)) && reads.Add(1) <= hiddenReads, nil
	})
	return &reads
}

// The caller's node of Nacos lists a provider before it serves its metadata. The list does not change again.
func TestProviderIsFoundWhenItsMetadataBecomeReadable(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	w.registrationMode = dubbotest.Application
	provider := w.config("order", "")
	provider.WithoutSDK = true
	w.launch(provider)
	eventually.True(t, "the provider is registered", func() bool { return len(w.nacosServer.Instances("DEFAULT_GROUP", "order")) == 1 })
	const hiddenReads = 4 // the subscription itself causes up to three
	reads := w.hideMetadata(hiddenReads)
	awaitReachable(t, w.start("gateway", "", "x.order"), "x.order")
	if got := reads.Load(); got <= hiddenReads {
		t.Errorf("the caller has found the provider after %d reads, want more than the %d hidden ones", got, hiddenReads)
	}
}

// failLocalMetadata puts a proxy in front of the metadata service of order, which must use triple. The proxy fails the
// next reads. failLocalMetadata returns the number of reads so far.
func (w *testRegistry) failLocalMetadata(failedReads int32) *atomic.Int32 {
	w.t.Helper()
	eventually.True(w.t, "the provider is registered", func() bool { return len(w.nacosServer.Instances("DEFAULT_GROUP", "order")) == 1 })
	instance := w.nacosServer.Instances("DEFAULT_GROUP", "order")[0]
	var service map[string]string
	if err := json.Unmarshal([]byte(instance.Metadata[constant.MetadataServiceURLParamsPropertyName]), &service); err != nil {
		w.t.Fatal(err)
	}
	var h2c http.Protocols
	h2c.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: &h2c}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: net.JoinHostPort(instance.Ip, service["port"])})
	forward.Transport = transport
	var reads atomic.Int32
	proxy := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "MetadataInfo") || reads.Add(1) <= failedReads {
			out.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		forward.ServeHTTP(out, r)
	}))
	proxy.Config.Protocols = &h2c
	proxy.Start()
	w.t.Cleanup(func() { proxy.Close(); transport.CloseIdleConnections() })

	_, service["port"], _ = net.SplitHostPort(proxy.Listener.Addr().String())
	text, _ := json.Marshal(service)
	edit := devstack.Overlay{Metadata: map[string]string{constant.MetadataServiceURLParamsPropertyName: string(text)}}
	if err := w.nacosServer.UpdateInstance("DEFAULT_GROUP", "order", instance.Ip, instance.Port, edit); err != nil {
		w.t.Fatal(err)
	}
	return &reads
}

// The provider has local metadata, and cannot be asked for them while its caller starts. The list does not change again.
func TestProviderIsFoundWhenItAnswersForItsMetadata(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	w.registrationMode = dubbotest.Application
	registry := nacosRegistryYAML(w.nacosServer.Addr(), "service")
	provider := w.configFromFile("order", "", nil, registry)
	provider.WithoutSDK, provider.Env = true, []string{"DUBBO_IP_TO_REGISTRY=127.0.0.1"}
	provider.YAML.Text = strings.Replace(provider.YAML.Text, "{name: order}", "{name: order, metadata-service-protocol: tri}", 1)
	w.launch(provider)
	const failedReads = 4 // the subscription itself causes up to three
	reads := w.failLocalMetadata(failedReads)
	caller := w.configFromFile("gateway", "", []string{"x.order"}, registry)
	awaitReachable(t, w.launch(caller), "x.order")
	if got := reads.Load(); got <= failedReads {
		t.Errorf("the caller has found the provider after %d reads, want more than the %d failed ones", got, failedReads)
	}
}

// A caller without the SDK reads the metadata of a provider only once.
func TestProviderRegistersWhenItsMetadataAreReadable(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	w.registrationMode = dubbotest.Application
	const hiddenReads = 1
	reads := w.hideMetadata(hiddenReads)
	var isEarly atomic.Bool
	w.nacosServer.Control("BatchInstanceRequest", func(r devstack.Request) (bool, error) {
		if bytes.Contains(r.Body, []byte(`"serviceName":"order"`)) && reads.Load() <= hiddenReads {
			isEarly.Store(true)
		}
		return false, nil
	})
	w.start("order", "blue")
	eventually.True(t, "the provider is registered", func() bool { return len(w.nacosServer.Instances("DEFAULT_GROUP", "order")) == 1 })
	if isEarly.Load() {
		t.Error("the provider has registered before it could read its metadata")
	}
}

// The wrappers of the metadata report must not hide the definitions of services, which Dubbo Admin reads.
func TestServiceDefinitionIsPublished(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	w.registrationMode = dubbotest.Application
	cfg := w.config("order", "blue")
	cfg.Provide = []string{hessianIface}
	w.launch(cfg)
	eventually.True(t, "Nacos has the definition", func() bool {
		_, ok := w.nacosServer.Config("dubbo", hessianIface+":::provider:order")
		return ok
	})
}
