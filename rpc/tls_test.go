package rpc_test

import (
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// startTLSProxy starts a TLS proxy for the Nacos and returns its address.
func (w *testRegistry) startTLSProxy(files tlstest.Files, mutual bool) string {
	w.t.Helper()
	host, text, err := net.SplitHostPort(w.nacosServer.Addr())
	if err != nil {
		w.t.Fatal(err)
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		w.t.Fatal(err)
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(tlstest.FrontNacos(w.t, files.Server(w.t, mutual), host, port)))
}

// configWithTLS returns the configuration of a node whose file contains a registry behind TLS.
func (w *testRegistry) configWithTLS(address, ca, cert, key, color string) dubbotest.Config {
	cfg := w.configFromFile("order", color, nil, nacosRegistryYAML(address, dubbotest.Interface))
	cfg.Registry = address
	cfg.YAML.CA, cfg.YAML.Cert, cfg.YAML.Key = ca, cert, key
	return cfg
}

// dubbo-go v3.3.3 does not support TLS for its registries. The connection that the SDK creates
// does, and dubbo-go uses it.
func TestRegistryOverTLS(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	files := tlstest.New(t)
	for _, tt := range []struct {
		name       string
		mutual     bool
		cert, key  string
		useInstall bool
	}{
		{"CA", false, "", "", false}, {"mutual", true, files.ClientCert, files.ClientKey, false},
		{"CA with Install", false, "", "", true}, {"mutual with Install", true, files.ClientCert, files.ClientKey, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, blueDrainedChannel(1))
			cfg := w.configWithTLS(w.startTLSProxy(files, tt.mutual), files.CA, tt.cert, tt.key, "blue")
			cfg.UseInstall = tt.useInstall
			n := dubbotest.Start(t, cfg)
			wantRegisteredDisabled(t, w.nacosServer, n, "providers:x.order::")
			w.publish(channelWithStages(2, 1, 1, sdk.Full, sdk.Full))
			eventually.True(t, "it follows", func() bool {
				list := w.nacosServer.Instances("DEFAULT_GROUP", "providers:x.order::")
				return len(list) == 1 && list[0].Enable
			})
		})
	}
}

// If the server's certificate is from another CA, the process sends nothing. The log contains the
// reason and the address.
func TestUntrustedRegistryCertificateIsLogged(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	files, other := tlstest.New(t), tlstest.New(t)
	w := newTestRegistry(t, blueDrainedChannel(1))
	address := w.startTLSProxy(files, false)
	n := dubbotest.Spawn(t, w.configWithTLS(address, other.CA, "", "", "blue"))
	eventually.True(t, "the log says why", func() bool {
		for line := range strings.Lines(n.Log()) {
			if strings.Contains(line, "the rules cannot be read") && strings.Contains(line, "certificate signed by unknown authority") && strings.Contains(line, address) {
				return true
			}
		}
		return false
	})
	if writes := w.nacosServer.Writes(); len(writes) > 0 {
		t.Errorf("registered %+v, want nothing", writes)
	}
}

// Application mode needs dubbo-go's metadata report. It has its own connection to Nacos, without
// TLS; nacos-sdk-go's environment variables turn TLS on.
func TestMetadataReportOverTLS(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	files := tlstest.New(t)
	w := newTestRegistry(t, blueDrainedChannel(1))
	address := w.startTLSProxy(files, false)
	cfg := w.configWithTLS(address, files.CA, "", "", "blue")
	cfg.Env = []string{"nacos_remote_client_rpc_tls_enable=true", "nacos_remote_client_rpc_tls_trustCollectionChainPath=" + files.CA}
	cfg.YAML.Text = dubboConfigFile("order", cfg.Port, cfg.Provide, nil, nacosRegistryYAML(address, "service"))
	n := dubbotest.Start(t, cfg)
	wantRegisteredDisabled(t, w.nacosServer, n, "order")
	eventually.True(t, "the metadata is there", func() bool {
		_, ok := w.nacosServer.Config("dubbo", "x.order")
		_, mapped := w.nacosServer.Config("mapping", "x.order")
		return ok || mapped
	})
}

// The log also contains the address if the registry is in another Nacos than the rules.
func TestUntrustedCertificateOfSeparateRegistryIsLogged(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	files, other := tlstest.New(t), tlstest.New(t)
	w := newTestRegistry(t, blueDrainedChannel(1))
	address := w.startTLSProxy(other, false)
	cfg := w.configWithTLS(address, files.CA, "", "", "blue")
	cfg.YAML.RulesAddr, cfg.UseInstall = w.startTLSProxy(files, false), true // only Install can give another Nacos TLS
	n := dubbotest.Spawn(t, cfg)
	eventually.True(t, "the log says why", func() bool {
		for line := range strings.Lines(n.Log()) {
			if strings.Contains(line, "registry write failed") && strings.Contains(line, "certificate signed by unknown authority") && strings.Contains(line, address) {
				return true
			}
		}
		return false
	})
}
