package rpc_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/internal/test/tlstest"
)

// registryCase has the settings of a registry that change the name of its connection in dubbo-go's pool.
type registryCase struct {
	path, settings   string
	hasAddressServer bool
	needsLogin       bool
	usesInstall      bool // Install gets only the address and the right login
}

// drainedNode starts a blue node with the registry of a case.
func (c registryCase) drainedNode(w *testRegistry, kind string) *dubbotest.Node {
	address, settings := w.nacosServer.Addr()+c.path, c.settings
	if c.hasAddressServer {
		addresses := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { fmt.Fprintln(out, w.nacosServer.Addr()) }))
		w.t.Cleanup(addresses.Close)
		settings += ", params: {endpoint: '" + addresses.Listener.Addr().String() + "'}"
		if !c.usesInstall {
			address = freeport.Addr(w.t) // dubbo-go requires an address, and ignores it
		}
	}
	cfg := w.configFromFile("order", "blue", nil, fmt.Sprintf("protocol: nacos, address: '%s', registry-type: %s, use-as-config-center: false, use-as-meta-report: false%s", address, kind, settings))
	login := ""
	if c.needsLogin {
		w.nacosServer.RequireLogin("shop", "right")
		cfg.YAML.User, cfg.YAML.Password, login = "shop", "right", ", username: shop, password: right"
	}
	cfg.YAML.Text += fmt.Sprintf("  metadata-report: {protocol: nacos, address: '%s'%s}\n", w.nacosServer.Addr(), login)
	if c.usesInstall {
		cfg.YAML.InstallAddrs = []string{address}
	}
	return dubbotest.Start(w.t, cfg)
}

// With the kind "all", dubbo-go looks for a client by interface and for one by application, under names that can differ.
func TestSDKOwnsEachNamingClient(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	const accessKey = ", params: {registry.accesskey: key, registry.secretkey: secret}"
	for name, c := range map[string]registryCase{
		"login":                       {needsLogin: true, settings: ", username: shop, password: right"},
		"login only for Install":      {needsLogin: true, usesInstall: true},
		"other login than Install":    {needsLogin: true, usesInstall: true, settings: ", username: shop, password: outdated"},
		"path":                        {path: "/nacos"},
		"path with Install":           {path: "/nacos", usesInstall: true},
		"access key":                  {settings: accessKey},
		"access key by application":   {settings: ", params: {nacos.access: key, nacos.secret: secret}"},
		"access key with Install":     {settings: accessKey, usesInstall: true},
		"address server":              {hasAddressServer: true},
		"address server with Install": {hasAddressServer: true, usesInstall: true},
		"name of the client":          {settings: ", params: {remote-client-name: mine}"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, blueDrainedChannel(1))
			n := c.drainedNode(w, dubbotest.All)
			wantRegisteredDisabled(t, w.nacosServer, n, "order", "providers:x.order::")
			if log := n.Log(); strings.Contains(log, "ERROR bluegreen") {
				t.Errorf("got an error in the log:\n%s", log)
			}
		})
	}
}

// dubbo-go has the login, but no TLS. Its own client would send the password in plain text.
func TestNoLoginBypassesTLS(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	files := tlstest.New(t)
	for name, installLogin := range map[string]string{"Start": "", "Install": "right"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t, blueDrainedChannel(1))
			w.nacosServer.RequireLogin("shop", "right")
			plain := netip.MustParseAddrPort(w.nacosServer.Addr())
			address := net.JoinHostPort("127.0.0.1", fmt.Sprint(tlstest.FrontNacosStrictly(t, files.Server(t, false), plain.Addr().String(), int(plain.Port()))))
			login := ", username: shop, password: right"
			if installLogin != "" {
				login = ", username: shop, password: outdated"
			}
			cfg := w.configFromFile("order", "blue", nil, nacosRegistryYAML(address, dubbotest.Interface)+login)
			cfg.Registry, cfg.YAML.CA = address, files.CA
			if installLogin != "" {
				cfg.YAML.InstallAddrs, cfg.YAML.User, cfg.YAML.Password = []string{address}, "shop", installLogin
			}
			wantRegisteredDisabled(t, w.nacosServer, dubbotest.Start(t, cfg), "providers:x.order::")
		})
	}
}

func TestRefusedRegistryIsLoggedBeforeTheEnd(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t)
	registry := nacosRegistryYAML(w.nacosServer.Addr(), dubbotest.Interface)
	for _, cfg := range []dubbotest.Config{w.configFromFile("order", "blue", nil, registry), w.configFromFile("gateway", "", []string{"x.order"}, registry)} {
		cfg.YAML.CA = "missing.pem"
		n := dubbotest.Spawn(t, cfg)
		if n.ExitCode() == 0 {
			t.Errorf("%s: got the exit code 0", cfg.App)
		}
		wantErrorLine(t, n, "missing.pem")
	}
}
