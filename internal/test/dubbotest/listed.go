package dubbotest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/input/address"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
)

// AwaitListed waits until the registry shows the providers to callers, under all their names. Call
// it before a caller without the SDK starts: such a caller can miss a registration that overlaps
// its subscription, until the list changes again. [Node.AwaitReady] returns before the registration.
func AwaitListed(t testing.TB, providers ...*Node) {
	t.Helper()
	client := openRegistry(t, providers[0].Cfg.Registry)
	defer client.Close()
	for _, n := range providers {
		n.AwaitReady()
		for _, name := range n.Cfg.registeredNames() {
			isOwn := func(i model.Instance) bool { return int(i.Port) == n.Cfg.Port || int(i.Port) == n.Cfg.DubboPort }
			eventually.NoError(t, "Nacos lists "+name, func() error {
				list, err := client.Instances("", name)
				if err == nil && !slices.ContainsFunc(list, isOwn) {
					err = fmt.Errorf("port %d is not in %v", n.Cfg.Port, list)
				}
				return err
			})
		}
	}
}

// registeredNames returns the names under which a provider registers, without a group and a version.
func (c Config) registeredNames() (all []string) {
	if c.Mode != Application {
		for _, iface := range c.Provide {
			all = append(all, "providers:"+iface+"::")
		}
	}
	if c.Mode == Application || c.Mode == All {
		all = append(all, c.App)
	}
	return all
}

func openRegistry(t testing.TB, addr string) *naming.Client {
	t.Helper()
	members, err := address.List(addr)
	if err != nil {
		t.Fatal(err)
	}
	var servers []constant.ServerConfig
	for _, m := range members {
		servers = append(servers, *constant.NewServerConfig(m.Host, uint64(m.Port)))
	}
	dir := tempdir.New(t)
	client, err := naming.Open(servers, constant.ClientConfig{
		TimeoutMs: 5000, CacheDir: dir, LogDir: dir, NotLoadCacheAtStart: true, Username: login.User, Password: login.Password,
	})
	if err != nil {
		t.Fatal(err)
	}
	return client
}
