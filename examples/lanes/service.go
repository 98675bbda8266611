package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/pick"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// service represents one process of a service. It answers with its name and those of the services
// that it calls.
type service struct {
	app          *bluegreen.App
	namingClient naming_client.INamingClient
	callee       string       // the service that it calls, or ""
	httpClient   *http.Client // resolves services by name
}

// startService starts a service.
func startService(at environment, id sdk.Identity) (s *service, err error) {
	s = &service{}
	if s.app, err = at.startApp(id); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.stop())
		}
	}()
	if s.namingClient, err = at.newNamingClient(); err != nil {
		return nil, err
	}
	tracer := s.app.Tracer()
	naming := registry.Decorate(s.namingClient, s.app.Client(), registry.WithServers([]constant.ServerConfig{at.serverConfig}, at.clientConfig()))
	if i := slices.Index(callChain, id.Service) + 1; i < len(callChain) { // subscribe to the callee before registering for callers
		s.callee = callChain[i]
		callee, err := pick.Open(tracer, naming, "", s.callee)
		if err != nil {
			return nil, err
		}
		s.httpClient = &http.Client{Transport: callee.Transport(&http.Transport{}), Timeout: 5 * time.Second}
	}
	if id.Service != gateway {
		err = s.listenAndRegister(naming, tracer)
	}
	return s, err
}

// listenAndRegister starts to listen and then registers.
func (s *service) listenAndRegister(naming *registry.Naming, tracer *tracing.Tracer) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	srv := &http.Server{Handler: tracer.Middleware(tracing.WithTrust())(s), ReadHeaderTimeout: 5 * time.Second}
	go func() { _ = srv.Serve(l) }() // until Shutdown
	s.app.Client().OnShutdown(sdk.StopRPC, "http", srv.Shutdown)
	instance := vo.RegisterInstanceParam{ServiceName: s.app.Client().Identity().Service, Ip: "127.0.0.1", Port: uint64(l.Addr().(*net.TCPAddr).Port)}
	_, err = registry.Follow(s.app.Client(), naming, []vo.RegisterInstanceParam{instance})
	return err
}

// sendRequest starts a request in a lane. For requests from outside, the middleware does this with the
// header.
func (s *service) sendRequest(ctx context.Context, lane string) (string, error) {
	return s.callNextService(tracing.ContextWithAttributes(ctx, func(name string) (string, bool) { return lane, name == laneHeader && lane != "" }))
}

// ServeHTTP answers with the name and lane of this service and the answer of the next one.
func (s *service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id := s.app.Client().Identity()
	answer := id.Service
	if id.Lane != "" {
		answer += " (" + id.Lane + ")"
	}
	if s.callee != "" {
		rest, err := s.callNextService(r.Context())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		answer += " > " + rest
	}
	_, _ = io.WriteString(w, answer)
}

func (s *service) callNextService(ctx context.Context) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.callee, http.NoBody)
	if err != nil {
		return "", err
	}
	res, err := s.httpClient.Do(r)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(res.Body)
	if err = errors.Join(err, res.Body.Close()); err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", s.callee, res.Status, text)
	}
	return string(text), err
}

func (s *service) stop() error {
	err := s.app.Stop()
	if s.httpClient != nil {
		s.httpClient.CloseIdleConnections()
	}
	if s.namingClient != nil {
		registry.CloseClient(s.namingClient)
	}
	return err
}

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

// startApp starts one of the processes with the SDK. A separate process needs no options: its lane and
// the address of Nacos are in its environment.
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
