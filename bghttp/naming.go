package bghttp

import (
	"context"
	"fmt"
	"sync"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"

	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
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
	once         sync.Once
	namingClient naming_client.INamingClient
	option       registry.Option
	err          error
}

type connectionKey struct{}

// connect returns the naming client of the process, and opens it at the first call.
func connect(client *sdk.Client, cfg nacos.Config) (*connection, error) {
	c := client.Shared(connectionKey{}, func() any { return new(connection) }).(*connection)
	c.once.Do(func() {
		opened, err := libraryclient.Open(cfg.CacheDir, cfg.ClientParam)
		if err != nil {
			c.err = fmt.Errorf("bluegreen: %w", err)
			return
		}
		c.namingClient, c.option = opened.Client, registry.WithServers(opened.Param.ServerConfigs, *opened.Param.ClientConfig)
		client.OnShutdown(sdk.StopClients, "naming client", func(context.Context) error { return opened.Close() })
	})
	return c, c.err
}
