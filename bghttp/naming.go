package bghttp

import (
	"context"
	"fmt"
	"os"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface {
	Tracer() *tracing.Tracer
	OnNacos(func(nacos.Config) error)
	Serve(func() error) error
}

// connection is the naming client of a process. Each process has at most one.
type connection struct {
	once   sync.Once
	inner  naming_client.INamingClient
	option registry.Option
	err    error
}

type connectionKey struct{}

// connect returns the naming client of the process, and opens it at the first call.
func connect(client *sdk.Client, cfg nacos.Config) (*connection, error) {
	c := client.Shared(connectionKey{}, func() any { return new(connection) }).(*connection)
	c.once.Do(func() {
		if c.err = c.open(client, cfg); c.err != nil {
			c.err = fmt.Errorf("bluegreen: connect to the registry: %w", c.err)
		}
	})
	return c, c.err
}

func (c *connection) open(client *sdk.Client, cfg nacos.Config) error {
	dir, err := os.MkdirTemp(cfg.CacheDir, "bluegreen-naming-")
	if err != nil {
		return err
	}
	param, err := cfg.ClientParam(dir)
	if err == nil {
		c.inner, err = clients.NewNamingClient(param)
	}
	if err != nil {
		_ = os.RemoveAll(dir) // it is empty
		return err
	}
	c.option = registry.WithServers(param.ServerConfigs, *param.ClientConfig)
	client.OnShutdown(sdk.StopClients, "naming client", func(context.Context) error {
		registry.CloseClient(c.inner)
		return naming.RemoveAll(dir)
	})
	return nil
}
