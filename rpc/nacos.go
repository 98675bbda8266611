package rpc

import (
	"context"
	"fmt"
	"log/slog"
	neturl "net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	dubbonacos "dubbo.apache.org/dubbo-go/v3/remoting/nacos"
	gostnacos "github.com/dubbogo/gost/database/kv/nacos"
	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	nacosconstant "github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/nacosprobe"
	"github.com/bluegreen-go/bluegreen/internal/nacos/nacostls"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc/internal/workaround"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Registry describes a Nacos registry that dubbo-go uses. Address and Namespace must be exactly the
// values in dubbo-go's configuration; only the scheme before the address may differ. dubbo-go uses
// them to find the connection that Install creates. The other fields configure this connection, and
// dubbo-go's own settings for it have no effect.
//
// The printed form of a Registry contains no secrets.
type Registry struct {
	Address   string // host:port[/context path], several separated by commas; as in dubbo-go's configuration
	Namespace string // namespace id, "" for public

	Username, Password   string
	AccessKey, SecretKey string
	Endpoint             string        // address server, used instead of Address; Install waits up to 2 minutes for it
	Timeout              time.Duration // of a request; 0: 10 s
	// RAM enables the temporary credentials and roles of Alibaba Cloud, like the setting of sdk/nacos.
	RAM *nacosconstant.RamConfig
	// TLS is checked when Install is called, like the TLS setting of sdk/nacos.
	TLS    nacosconstant.TLSConfig
	Scheme string // scheme of the HTTP port, which is used for the login: http or https; "": https with TLS, else http

	CacheDir, LogDir string // "": below the user's cache directory
}

// poolPrefix is the prefix of the names under which dubbo-go pools the connections of registries.
const poolPrefix = constant.RegistryConfigPrefix + "-" + constant.NacosKey + "-"

// createPooledClient creates the SDK's naming client and stores it in the pool, where dubbo-go looks for its own
// client.
func (r Registry) createPooledClient(in *Installed, opts []registry.Option) (*registry.Naming, error) {
	address, err := r.address()
	if err != nil {
		return nil, err
	}
	servers, cfg, err := r.config(address)
	if err != nil {
		return nil, err
	}
	client := in.tracer.Client()
	if err := awaitAddressServer(client.Logger(), func() error { return naming.CheckEndpoint(servers, cfg) }); err != nil {
		return nil, err
	}
	// dubbo-go looks for its client in the pool under the name "dubbo.registries-nacos-", followed by
	// the address and the namespace, and uses what it finds. If the name differs, dubbo-go creates a
	// client of its own without an error, and registers this process as enabled; Installed.Verify
	// detects that. User, password and timeout are not part of the name, so those of this client
	// apply.
	entry, err := gostnacos.NewNacosNamingClient(r.poolKey(), true, servers, cfg)
	if err != nil {
		return nil, err
	}
	plain := entry.Client()
	own := plain
	if in.isInTest { // the next test must not get the subscriptions and the lists of this one
		if own, err = clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &cfg, ServerConfigs: servers}); err != nil {
			return nil, err
		}
		in.onUninstall(own.CloseClient)
	}
	in.onUninstall(func() { entry.SetClient(plain) })
	naming.StopCacheFiles(own)
	inner := naming.ExposeRefusals(own)
	reader := registry.WithReader(func() (registry.Reader, error) {
		c, err := naming.Open(servers, cfg)
		if err == nil {
			c.ReconnectOnlyWhenPeerConnected(func() bool { return naming.IsConnected(inner) })
		}
		return c, err
	})
	probe := nacosprobe.New(nacosprobe.Target{Servers: servers, TLS: cfg.TLSCfg, Username: cfg.Username, Password: cfg.Password})
	client.OnShutdown(sdk.StopClients, "registry "+r.Address, func(context.Context) error { probe.Close(); return nil })
	owner := registry.Decorate(diagnosingClient{inner, r.Address, probe}, client, append([]registry.Option{registry.WithServers(servers, cfg), reader}, opts...)...)
	entry.SetClient(workaround.HideOutages(workaround.RereadMetadata(namingClient{
		Naming: owner, classifier: &in.routers.classifier, rejectSimplifiedRegistry: in.rejectSimplifiedRegistry, weight: in.providerWeight,
		queue: &in.registrations,
	}, r.poolKey()), client.Logger()))
	return owner, nil
}

// addressServerTimeout is the maximum time for which a process waits for its address server.
const addressServerTimeout = 2 * time.Minute

// awaitAddressServer repeats check until the address server lists servers, and returns the last error
// after addressServerTimeout. dubbo-go keeps its first naming client, so that one must be able to connect.
func awaitAddressServer(log *slog.Logger, check func() error) error {
	ctx, cancel := context.WithTimeout(context.Background(), addressServerTimeout)
	defer cancel()
	err := check()
	if err != nil {
		log.Warn("bluegreen: waiting for the address server to list the Nacos servers", "limit", addressServerTimeout, "error", err)
	}
	for err != nil && pause.For(ctx, time.Second) {
		err = check()
	}
	return err
}

// poolKey returns the name of the registry's connection in the pool.
func (r Registry) poolKey() string {
	address, err := r.address()
	if err != nil {
		address = r.Address
	}
	return poolPrefix + address + r.Namespace
}

// address returns the address without the scheme, as dubbo-go uses it.
func (r Registry) address() (string, error) {
	if !strings.Contains(r.Address, "://") {
		return r.Address, nil
	}
	u, err := neturl.Parse(r.Address)
	if err != nil {
		return "", fmt.Errorf("address: %w", err)
	}
	if u.Scheme != constant.NacosKey {
		return "", fmt.Errorf("address: unsupported registry scheme %q, want %q", u.Scheme, constant.NacosKey)
	}
	return u.Host + u.Path, nil
}

// config returns the settings for nacos-sdk-go. It uses dubbo-go's own conversion, so that both
// connect to the same server.
func (r Registry) config(location string) ([]nacosconstant.ServerConfig, nacosconstant.ClientConfig, error) {
	secure, err := nacostls.Setting{TLS: r.TLS, Scheme: r.Scheme, HasUsername: r.Username != "", UsesAddressServer: r.Endpoint != ""}.Resolve()
	if err != nil {
		return nil, nacosconstant.ClientConfig{}, err
	}
	ram, err := naming.RAMConfigWithDefaults(r.RAM, r.AccessKey)
	if err != nil {
		return nil, nacosconstant.ClientConfig{}, fmt.Errorf("RAM: %w", err)
	}
	path := nacosconstant.DEFAULT_CONTEXT_PATH         // WithPath turns "" into "/", where Nacos has no login
	if _, rest, ok := strings.Cut(location, "/"); ok { // the first path applies to each server without one
		rest, _, _ = strings.Cut(rest, ",")
		path = "/" + rest
	}
	timeout := r.Timeout
	if timeout <= 0 {
		timeout = 10 * time.Second
	}
	url := common.NewURLWithOptions(
		common.WithLocation(location), common.WithPath(path),
		common.WithParamsValue(constant.NacosNamespaceID, r.Namespace),
		common.WithParamsValue(constant.NacosUsername, r.Username),
		common.WithParamsValue(constant.NacosPassword, r.Password),
		common.WithParamsValue(constant.NacosAccessKey, r.AccessKey),
		common.WithParamsValue(constant.NacosSecretKey, r.SecretKey),
		common.WithParamsValue(constant.NacosEndpoint, r.Endpoint),
		common.WithParamsValue(constant.NacosTimeout, strconv.FormatInt(timeout.Milliseconds(), 10)+"ms"),
		common.WithParamsValue(constant.NacosCacheDirKey, dirOrDefault(r.CacheDir, "naming")),
		common.WithParamsValue(constant.NacosLogDirKey, dirOrDefault(r.LogDir, "log")),
		common.WithParamsValue(constant.NacosLogLevelKey, "warn"),
	)
	url.Location = location // NewURLWithOptions replaces it with its own ip and port
	servers, cfg, err := dubbonacos.GetNacosConfig(url)
	// TLS applies to this client only. dubbo-go's metadata report and configuration centre have
	// connections of their own, for which only the environment variables of nacos-sdk-go can enable
	// TLS.
	cfg.TLSCfg, cfg.RamConfig = secure.TLS, ram
	cfg.ContextPath = path // for the servers from an address server
	for i := range servers {
		servers[i].Scheme = secure.Scheme
		if ip := servers[i].IpAddr; strings.Contains(ip, ":") && !strings.HasPrefix(ip, "[") {
			servers[i].IpAddr = "[" + ip + "]" // dubbo-go removes the brackets, but nacos-sdk-go needs them
		}
	}
	return servers, cfg, err
}

func dirOrDefault(dir, name string) string {
	if dir != "" {
		return dir
	}
	base, err := os.UserCacheDir()
	if err != nil {
		base = os.TempDir()
	}
	return filepath.Join(base, "bluegreen", name)
}

// String returns a text without the secrets.
func (r Registry) String() string {
	return fmt.Sprintf("{address %q namespace %q user %q access key %q tls %t}", r.Address, r.Namespace, r.Username, r.AccessKey, r.TLS.Enable)
}

// GoString returns a text without the secrets.
func (r Registry) GoString() string { return "rpc.Registry" + r.String() }

// MarshalText returns the text of String, for logs. The text cannot be unmarshalled.
func (r Registry) MarshalText() ([]byte, error) { return []byte(r.String()), nil }
