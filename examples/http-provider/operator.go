package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// environment contains the address of Nacos and a directory for files.
type environment struct {
	serverConfig constant.ServerConfig
	nacosAddress string
	dir          string
}

// discardLogger discards the logs, so that only the output of the demonstration is visible.
var discardLogger = slog.New(slog.DiscardHandler)

func (p environment) nacosConfig() nacos.Config {
	return nacos.Config{Address: p.nacosAddress, CacheDir: filepath.Join(p.dir, "rules"), LogDir: p.dir, Logger: discardLogger}
}

// startApp starts one of the processes with the SDK. A separate process needs no options: its colour
// and the address of Nacos are in its environment.
func (p environment) startApp(id sdk.Identity) (*bluegreen.App, error) {
	return bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithStopLimit(stopTimeout),
		bluegreen.WithNacos(p.nacosConfig()), bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(discardLogger)))
}

func (p environment) clientConfig() constant.ClientConfig {
	return constant.ClientConfig{
		TimeoutMs: 5000, NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true, CacheDir: filepath.Join(p.dir, "naming"), LogDir: p.dir, LogLevel: "error",
	}
}

// newNamingClient returns a registry client, as in any program that uses Nacos.
func (p environment) newNamingClient() (naming_client.INamingClient, error) {
	cfg := p.clientConfig()
	return clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &cfg, ServerConfigs: []constant.ServerConfig{p.serverConfig}})
}

// clientCloser is a naming client that only needs to be closed.
type clientCloser interface{ CloseClient() }

// operator releases the channel, as `bluegreen close` and `bluegreen open` do.
type operator struct {
	store *store.Store
	nacos *nacos.Nacos
}

func newOperator(ctx context.Context, at environment, out io.Writer) (*operator, error) {
	n, err := nacos.Open(at.nacosConfig())
	if err != nil {
		return nil, err
	}
	o := &operator{nacos: n, store: store.New(n, store.WithAuthor("operator"), store.WithPoll(50*time.Millisecond),
		store.WithSettle(300*time.Millisecond), store.WithQuiet(500*time.Millisecond), store.WithTimeout(time.Minute),
		store.WithObserver(func(e store.Event) {
			if _, ok := e.(store.Published); ok {
				_, _ = fmt.Fprintln(out, "  ", e)
			}
		}))}
	_, err = o.store.Create(ctx, channel, []string{service})
	if err == nil {
		err = o.store.SetJitter(ctx, 0) // only three processes write to the registry, so no delay is needed
	}
	if err != nil {
		return nil, errors.Join(err, o.close())
	}
	return o, nil
}

// drainBlue starts a release and returns when blue can be restarted.
func (o *operator) drainBlue(ctx context.Context) error {
	if _, err := o.store.Activate(ctx, channel, sdk.Release{ID: "demo", Stable: sdk.Green}); err != nil {
		return err
	}
	certificate, err := o.store.Close(ctx, channel, sdk.Blue)
	if err == nil && !certificate.Drained {
		err = fmt.Errorf("blue is not drained: %+v", certificate)
	}
	return err
}

// reopenBlue returns blue to service. A real release continues with Promote and ends with Finish.
func (o *operator) reopenBlue(ctx context.Context) error {
	if _, err := o.store.Open(ctx, channel, sdk.Blue); err != nil {
		return err
	}
	_, err := o.store.Share(ctx, channel, sdk.Both(1))
	return err
}

func (o *operator) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return o.nacos.Close(ctx)
}
