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
	nacosconstant "github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/nacos/nacostls"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// Registry describes a Nacos registry that dubbo-go uses. Address and Namespace must be exactly the
// values in dubbo-go's configuration; only the scheme before the address may differ. The adapter uses
// them to give dubbo-go the connection that Install creates. The other fields configure this connection, and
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

// isSame reports whether two registries have the same address and namespace.
func (r Registry) isSame(other Registry) bool {
	own, _ := r.address() // an invalid address gets no connection
	others, _ := other.address()
	return own == others && r.Namespace == other.Namespace
}

// url returns the URL that dubbo-go has for the registry if its configuration has the same settings.
func (r Registry) url() *common.URL {
	url := common.NewURLWithOptions(
		common.WithUsername(r.Username), common.WithPassword(r.Password),
		common.WithParamsValue(constant.ClientNameKey, extensionName),
		common.WithParamsValue(constant.RegistryNamespaceKey, r.Namespace),
		common.WithParamsValue(constant.RegistryAccessKey, r.AccessKey),
		common.WithParamsValue(constant.RegistrySecretKey, r.SecretKey),
		common.WithParamsValue(constant.NacosEndpoint, r.Endpoint),
	)
	url.Location, _ = r.address() // [Installed.connect] returns the error
	return url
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
