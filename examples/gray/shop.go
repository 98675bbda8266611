package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const channel = "checkout"

// shop contains a gateway and one service, order, with a process for each colour.
type shop struct {
	apps          []*bluegreen.App
	orderServers  [sdk.Green + 1]*httptest.Server // by colour
	gatewayServer *httptest.Server
}

func startShop(memory *store.Memory) (*shop, error) {
	s := &shop{}
	for _, color := range sdk.Colors {
		app, err := s.startProcess(memory, sdk.Identity{Service: "order", Color: color, Version: "1.0"})
		if err != nil {
			return nil, errors.Join(err, s.close())
		}
		answer := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, color) })
		s.orderServers[color] = httptest.NewServer(app.Tracer().Middleware(tracing.WithTrust())(answer))
	}
	app, err := s.startProcess(memory, sdk.Identity{Service: "gateway"})
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	s.gatewayServer = httptest.NewServer(app.Tracer().Middleware()(s.gatewayHandler(app)))
	return s, nil
}

func (s *shop) startProcess(memory *store.Memory, id sdk.Identity) (*bluegreen.App, error) {
	app, err := bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithSource(memory),
		bluegreen.WithClient(sdk.WithReporter(memory.Reporter()), sdk.WithLogger(slog.New(slog.DiscardHandler))))
	if err != nil {
		return nil, err
	}
	s.apps = append(s.apps, app)
	return app, nil
}

// gatewayHandler calls the colour that was decided for the request. In a service, bghttp.Transport or
// package rpc does this.
func (s *shop) gatewayHandler(app *bluegreen.App) http.Handler {
	client := &http.Client{Transport: app.Transport(nil)} // the hosts are fixed, because this example has no Nacos
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d, _ := sdk.Find(tracing.FromContext(r.Context()).Decisions(), channel)
		order := s.orderServers[max(d.Color, sdk.Blue)]
		request, err := http.NewRequestWithContext(r.Context(), http.MethodGet, order.URL, nil)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		response, err := client.Do(request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer func() { _ = response.Body.Close() }()
		var color string
		_, _ = fmt.Fscan(response.Body, &color)
		_, _ = fmt.Fprintf(w, "%s %s", color, d.Reason)
	})
}

// sendRequest sends a request of a tenant. It returns the colour that has answered, and the reason for this
// decision.
func (s *shop) sendRequest(ctx context.Context, tenant string, header ...string) (color, why string, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.gatewayServer.URL, nil)
	if err != nil {
		return "", "", err
	}
	r.Header.Set("X-Tenant", tenant)
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", "", err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	color, why, _ = strings.Cut(string(body), " ")
	return color, why, err
}

func (s *shop) close() error {
	http.DefaultClient.CloseIdleConnections()
	for _, server := range append(s.orderServers[:], s.gatewayServer) {
		if server != nil {
			server.Close()
		}
	}
	var errs []error
	for _, a := range s.apps {
		errs = append(errs, a.Stop())
	}
	return errors.Join(errs...)
}
