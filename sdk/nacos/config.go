package nacos

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/input/address"
	"github.com/bluegreen-go/bluegreen/internal/nacos/nacostls"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// DefaultTimeout is the default timeout of one request to Nacos.
const DefaultTimeout = 3 * time.Second

const (
	defaultPort    = 8848
	grpcPortOffset = 1000 // offset of the gRPC port from the configured port
)

// Config configures the connection to Nacos. Address or Endpoint must be set. Printing a Config
// does not reveal its secrets. [ConfigFromEnv] reads a Config from the environment.
type Config struct {
	// Address is host:port, or several of these separated by commas or semicolons. The port is
	// the HTTP port and defaults to 8848; the gRPC port is 1000 higher. An address may also be a
	// URL: its scheme and path then set Scheme and ContextPath, unless these fields are set. So do
	// the login and the parameters of a Dubbo address: namespace, username, password, accessKey,
	// secretKey and contextPath. Its parameter backup adds servers, and the others are ignored.
	Address string
	// Endpoint is the host:port of an address server that returns the list of Nacos servers, as
	// cloud providers offer it. It is used if Address is empty.
	Endpoint string
	// Namespace is the namespace ID; empty is the public namespace.
	Namespace string
	// Group is the group for rules and reports; empty is [sdk.Group].
	Group string
	// Username and Password are the login, if Nacos requires one.
	Username, Password string
	// AccessKey and SecretKey sign requests, as some cloud providers require.
	AccessKey, SecretKey string
	// RAM enables the temporary credentials and roles of Alibaba Cloud. nacos-sdk-go takes each empty
	// field from its variable, such as ALIBABA_CLOUD_SECURITY_TOKEN, so an empty value is enough. With
	// nil, only permanent keys work.
	RAM *constant.RamConfig
	// ContextPath is the path of the server's HTTP API; empty is /nacos.
	ContextPath string
	// Scheme is http or https. It applies to the HTTP port, which is used for the login. If it is
	// empty, it is https with TLS, otherwise http.
	Scheme string
	// CacheDir is the parent directory for the files of nacos-sdk-go. [Open] creates a new
	// directory there, and [Nacos.Close] removes it. Empty is the system's directory for
	// temporary files. Open requires a writable directory only if [EnvCacheDir] names it.
	CacheDir string
	// LogDir is a directory for the warnings of nacos-sdk-go. They have no content of documents,
	// but may contain the login. If it is empty, the warnings go to Logger.
	LogDir string
	// TLS applies to all connections if its Enable is set. The server name is the host of
	// Address; ServerNameOverride is not supported. nacos-sdk-go
	// reads the files again for each new connection. It ends the process if the key does not
	// match the certificate, so replace both files in one step.
	TLS constant.TLSConfig
	// Timeout applies to one request; an operation may need several requests after a failure.
	// Zero is [DefaultTimeout]; the minimum is one millisecond.
	Timeout time.Duration
	// Logger receives warnings; nil is slog.Default(). nacos-sdk-go has one logger for the whole
	// process. Each [Open] replaces it, unless LogDir is set.
	Logger *slog.Logger
}

// ConfigError is an error in one setting.
type ConfigError struct {
	Field string // field of [Config], such as Address or TLS.CaFile
	Env   string // environment variable that the value came from; "" if none
	Err   error  // cause; it contains no secrets
}

func (e *ConfigError) Error() string {
	if e.Env != "" {
		return fmt.Sprintf("nacos: %s (from %s): %v", e.Field, e.Env, e.Err)
	}
	return fmt.Sprintf("nacos: %s: %v", e.Field, e.Err)
}

// Unwrap returns the cause.
func (e *ConfigError) Unwrap() error { return e.Err }

func newFieldError(field, format string, args ...any) error {
	return &ConfigError{Field: field, Err: fmt.Errorf(format, args...)}
}

func newEndpointError(endpoint string) error {
	return newFieldError("Endpoint", "%q is not host:port", endpoint)
}

// withDefaults sets the defaults and validates the configuration.
func (c Config) withDefaults() (Config, error) {
	c, err := c.normalizeAddress()
	if err != nil {
		return c, err
	}
	if c.Address == "" && c.Endpoint == "" {
		return c, newFieldError("Address", "required unless Endpoint is set")
	}
	if strings.Contains(c.Endpoint, "://") {
		return c, newEndpointError(c.Endpoint)
	}
	if c.Group == "" {
		c.Group = sdk.Group
	}
	if c.Namespace == constant.DEFAULT_NAMESPACE_ID {
		c.Namespace = "" // the config API accepts the public namespace only as ""
	}
	if c.ContextPath == "" {
		c.ContextPath = constant.DEFAULT_CONTEXT_PATH
	}
	if !strings.HasPrefix(c.ContextPath, "/") {
		c.ContextPath = "/" + c.ContextPath
	}
	if c.Timeout == 0 {
		c.Timeout = DefaultTimeout
	}
	if c.Timeout < time.Millisecond {
		return c, newFieldError("Timeout", "must be at least 1ms, got %v", c.Timeout)
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if err := c.checkLogin(); err != nil {
		return c, err
	}
	if c.RAM, err = naming.RAMConfigWithDefaults(c.RAM, c.AccessKey); err != nil {
		return c, &ConfigError{Field: "RAM", Err: err}
	}
	return c.withTLS()
}

// normalizeAddress moves the scheme, the context path and the parameters from Address to their fields. Operators often copy an
// address from the browser: http://host:8848/nacos. Values that are already set take precedence.
func (c Config) normalizeAddress() (Config, error) {
	addresses, p, err := address.CutParameters(c.Address)
	if err != nil {
		return c, &ConfigError{Field: "Address", Err: err}
	}
	c.Namespace, c.ContextPath = cmp.Or(c.Namespace, p.Namespace), cmp.Or(c.ContextPath, p.ContextPath)
	c.Username, c.Password = cmp.Or(c.Username, p.Username), cmp.Or(c.Password, p.Password)
	c.AccessKey, c.SecretKey = cmp.Or(c.AccessKey, p.AccessKey), cmp.Or(c.SecretKey, p.SecretKey)
	all, err := address.List(addresses)
	if err != nil {
		return c, &ConfigError{Field: "Address", Err: err}
	}
	names := make([]string, len(all))
	for i, a := range all {
		names[i] = a.String()
		if a.Scheme == nacostls.HTTPS && !c.TLS.Enable {
			return c, newFieldError("Address", "address %s uses https, but TLS is not enabled; enable TLS or use http", a.Scheme+"://"+names[i])
		}
		c.Scheme = cmp.Or(c.Scheme, a.Scheme)
		c.ContextPath = cmp.Or(c.ContextPath, a.Path)
	}
	c.Address = strings.Join(names, ",")
	return c, nil
}

func (c Config) checkLogin() error {
	switch {
	case c.Username == "" && c.Password != "":
		return newFieldError("Username", "required when Password is set")
	case c.AccessKey == "" && c.SecretKey != "":
		return newFieldError("AccessKey", "required when SecretKey is set")
	case c.AccessKey != "" && c.SecretKey == "":
		return newFieldError("SecretKey", "required when AccessKey is set")
	}
	return nil
}

func (c Config) withTLS() (Config, error) {
	s, err := nacostls.Setting{
		TLS: c.TLS, Scheme: c.Scheme, HasUsername: c.Username != "", UsesAddressServer: c.Address == "",
	}.Resolve()
	if e, ok := errors.AsType[*nacostls.Error](err); ok {
		return c, &ConfigError{Field: e.Field, Err: e.Err}
	}
	c.TLS, c.Scheme = s.TLS, s.Scheme
	return c, err
}

// parseServers parses Address. Each client needs its own slice, because nacos-sdk-go modifies it.
func (c Config) parseServers() ([]constant.ServerConfig, error) {
	if c.Address == "" {
		return nil, nil
	}
	var servers []constant.ServerConfig
	all, err := address.List(c.Address)
	if err != nil {
		return nil, &ConfigError{Field: "Address", Err: err}
	}
	for _, a := range all {
		host, port := a.Host, uint64(cmp.Or(a.Port, defaultPort))
		if port+grpcPortOffset > 65535 {
			return nil, newFieldError("Address", "%s: port %d is too high, because gRPC uses the port that is %d higher", a, port, grpcPortOffset)
		}
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		servers = append(servers, constant.ServerConfig{
			Scheme: c.Scheme, IpAddr: host, Port: port, GrpcPort: port + grpcPortOffset, ContextPath: c.ContextPath,
		})
	}
	return servers, nil
}

// ClientParam returns the validated configuration in the form that nacos-sdk-go takes. Use it for
// a separate client on the same Nacos, for example one that registers services. dir holds that
// client's files; no other client may use it.
func (c Config) ClientParam(dir string) (vo.NacosClientParam, error) {
	c, err := c.withDefaults()
	if err != nil {
		return vo.NacosClientParam{}, err
	}
	servers, err := c.parseServers()
	if err != nil {
		return vo.NacosClientParam{}, err
	}
	client := c.clientConfig(dir)
	return vo.NacosClientParam{ClientConfig: &client, ServerConfigs: servers}, nil
}

// clientConfig returns the configuration of one nacos-sdk-go client with its files in dir. It disables
// snapshots, so that an error is not replaced by an old answer.
//
// With a login, nacos-sdk-go (v2.3.6) checks every 5 s whether its token must be renewed. It renews
// the token in the last fifth of the token's lifetime.
func (c Config) clientConfig(dir string) constant.ClientConfig {
	return constant.ClientConfig{
		TimeoutMs: uint64(c.Timeout.Milliseconds()), NamespaceId: c.Namespace, Endpoint: c.Endpoint,
		AccessKey: c.AccessKey, SecretKey: c.SecretKey, RamConfig: c.RAM, Username: c.Username, Password: c.Password,
		ContextPath: c.ContextPath, CacheDir: dir, LogDir: c.LogDir, LogLevel: "warn", TLSCfg: c.TLS,
		DisableUseSnapShot: true, NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true, UpdateThreadNum: 1,
	}
}
