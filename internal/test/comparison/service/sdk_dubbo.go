//go:build !plain && !no_dubbo

package main

import (
	"context"
	"net"
	"net/http"
	"os"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common/extension"

	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/rpc/dubboyaml"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/health"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// stopLimit is the default of bluegreen.Start.
const stopLimit = 25 * time.Second

// prepareDubbo starts the SDK in the second way, unless bluegreen.Start has run.
func (p *process) prepareDubbo() error {
	if p.app != nil {
		return nil
	}
	if *early { // dubbo-go keeps its own stop, and leaves the exit to the program
		extension.AddCustomShutdownCallback(func() { os.Exit(0) })
		return nil
	}
	cfg, err := nacos.ConfigFromEnv(nacos.Config{})
	if err != nil {
		return err
	}
	id, err := sdk.IdentityFromEnv(*name)
	if err != nil {
		return err
	}
	source, err := nacos.Open(cfg)
	if err != nil {
		return err
	}
	client, err := sdk.NewClient(id, source, sdk.WithReporter(source.Reporter()))
	if err != nil {
		return err
	}
	client.OnShutdown(sdk.StopClients, "nacos", source.Close)
	registries, err := dubboyaml.Registries()
	if err != nil {
		return err
	}
	if _, err := rpc.Install(tracing.New(client), registries); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", os.Getenv("BLUE_GREEN_PROBE_ADDR"))
	if err != nil {
		return err
	}
	probes := &http.Server{Handler: health.Handler(client), ReadHeaderTimeout: time.Minute}
	go func() { _ = probes.Serve(listener) }() // until the process ends
	p.awaitStop = func() error { return client.Run(context.Background(), stopLimit) }
	return nil
}

func (p *process) awaitDubboStop() error { return p.awaitStop() }
