package connect

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/internal/input/address"
	"github.com/bluegreen-go/bluegreen/internal/nacos/nacostls"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// Target describes the Nacos servers that a command uses.
type Target struct {
	// Nacos is the server with the rules and reports, and the credentials.
	Nacos nacos.Config
	// Registry is the host:port[,host:port] of the Nacos where services register. It uses the same
	// credentials, unless it is a Dubbo address with its own. If it is "", services register in the Nacos of the rules.
	Registry string
	// RegistryNamespace is the namespace ID in the registry; "": the namespace of the rules.
	RegistryNamespace string
	// RegistryGroup is the group in the registry.
	RegistryGroup string
}

// RegistryConfig returns the configuration of the Nacos where services register.
func (t Target) RegistryConfig() nacos.Config {
	c := t.Nacos
	if t.Registry != "" {
		c.Address, c.Endpoint = t.Registry, ""
		if addresses, p, err := address.CutParameters(t.Registry); err == nil { // the connection reports an error
			c.Address, c.Namespace, c.ContextPath = addresses, cmp.Or(p.Namespace, c.Namespace), cmp.Or(p.ContextPath, c.ContextPath)
			c.Username, c.Password = cmp.Or(p.Username, c.Username), cmp.Or(p.Password, c.Password)
			c.AccessKey, c.SecretKey = cmp.Or(p.AccessKey, c.AccessKey), cmp.Or(p.SecretKey, c.SecretKey)
		}
	}
	c.Namespace = cmp.Or(t.RegistryNamespace, c.Namespace)
	return c
}

// RegistryReader returns the reader of the registry.
func (t Target) RegistryReader() *sources.Registry {
	return &sources.Registry{Nacos: t.RegistryConfig(), Group: t.RegistryGroup}
}

// RegistryAdmin returns a client for the admin API at the addresses; "" means the Nacos where services
// register.
func (t Target) RegistryAdmin(addresses string) (*guard.Admin, error) {
	c := t.RegistryConfig()
	client := &http.Client{Timeout: adminTimeout}
	scheme := cmp.Or(c.Scheme, nacostls.HTTP)
	if c.TLS.Enable && c.Scheme != nacostls.HTTP {
		scheme = nacostls.HTTPS
		config, err := nacostls.Client(c.TLS)
		if err != nil {
			return nil, exit.AsUsageError(err)
		}
		client.Transport = &http.Transport{TLSClientConfig: config, Proxy: http.ProxyFromEnvironment}
	}
	servers, err := address.List(cmp.Or(addresses, c.Address))
	if err != nil {
		return nil, exit.Usagef("invalid address of the admin API: %w", err)
	}
	urls := make([]string, len(servers))
	for i, server := range servers {
		path := server.Path
		if server.Scheme == "" {
			path = strings.TrimSuffix("/"+strings.Trim(c.ContextPath, "/"), "/")
		}
		urls[i] = cmp.Or(server.Scheme, scheme) + "://" + server.HostPort(defaultAdminPort) + path
	}
	ram, err := naming.RAMConfigWithDefaults(c.RAM, c.AccessKey)
	if err != nil {
		return nil, exit.AsUsageError(err)
	}
	sign, err := naming.Signer(constant.ClientConfig{NamespaceId: c.Namespace, AccessKey: c.AccessKey, SecretKey: c.SecretKey, RamConfig: ram})
	if err != nil {
		return nil, fmt.Errorf("failed to load credentials for the admin API: %w", err)
	}
	api, err := guard.NewAdmin(guard.AdminConfig{
		Addresses: urls, Namespace: c.Namespace, Username: c.Username, Password: c.Password, Sign: sign, Client: client,
	})
	if err != nil {
		return nil, exit.AsUsageError(err)
	}
	return api, nil
}

// defaultAdminPort is the port of Nacos' HTTP interface.
const defaultAdminPort = 8848

// adminTimeout is the timeout of one request to the admin API.
const adminTimeout = 5 * time.Second
