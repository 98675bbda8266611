package rpc

import (
	"cmp"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// nacosConfig returns the settings for a connection to the rules in the Nacos of the registry. It takes the servers from
// dubbo-go's own conversion.
func (r Registry) nacosConfig() (nacos.Config, error) {
	address, err := r.address()
	if err != nil {
		return nacos.Config{}, fmt.Errorf("rpc: registry %s: %w", r.Address, err)
	}
	servers, client, err := r.config(address)
	if err != nil {
		return nacos.Config{}, fmt.Errorf("rpc: registry %s: %w", r.Address, err)
	}
	c := nacos.Config{
		Endpoint: r.Endpoint, ContextPath: client.ContextPath, Namespace: r.Namespace,
		Username: r.Username, Password: r.Password, AccessKey: r.AccessKey, SecretKey: r.SecretKey,
		Timeout: max(r.Timeout, nacos.DefaultTimeout), CacheDir: r.CacheDir, LogDir: r.LogDir,
	}
	addresses := make([]string, len(servers))
	for i, s := range servers {
		host := cmp.Or(strings.Trim(s.IpAddr, "[] \t"), "localhost") // Go dials an empty host locally
		addresses[i] = net.JoinHostPort(host, strconv.FormatUint(s.Port, 10))
	}
	c.Address = strings.Join(addresses, ",")
	return c, nil
}
