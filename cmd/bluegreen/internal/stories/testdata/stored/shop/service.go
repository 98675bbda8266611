//go:build !first

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
)

var (
	callees = map[string]string{"gateway": "order", "order": "stock"}
	ports   = map[string]int{"gateway": 8000, "orderblue": 8001, "ordergreen": 8002, "stockblue": 8003, "stockgreen": 8004}

	readConfig = func(*bluegreen.App) error { return nil }
	addJob     = func(*bluegreen.App) error { return nil }
)

// runService passes each request to the next service. Version v2 of stock fails while the file "fault" exists.
func runService(service string) error {
	app, err := bluegreen.Start(service)
	if err != nil {
		return err
	}
	id := app.Client().Identity()
	if err := saveIdentity(id); err != nil {
		return err
	}
	handle := func(w http.ResponseWriter, _ *http.Request) {
		if _, err := os.Stat("fault"); err == nil && id.Version == "v2" {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}
	if callee := callees[service]; callee != "" {
		transport := bghttp.Transport(app, nil, callee)
		handle = func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(get(r.Context(), transport, callee)) }
	}
	server := &http.Server{Addr: fmt.Sprint("127.0.0.1:", ports[service+os.Getenv("BLUE_GREEN_COLOR")]), Handler: http.HandlerFunc(handle)}
	if service == "gateway" {
		go func() {
			for range time.Tick(100 * time.Millisecond) {
				get(context.Background(), http.DefaultTransport, server.Addr)
			}
		}()
		return app.ListenAndServe(server)
	}
	if err := errors.Join(readConfig(app), addJob(app)); err != nil {
		return err
	}
	return bghttp.ListenAndServe(app, server)
}

// get returns the status of a request.
func get(ctx context.Context, transport http.RoundTripper, host string) int {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+host+"/", http.NoBody)
	response, err := transport.RoundTrip(request)
	if err != nil {
		return http.StatusBadGateway
	}
	defer response.Body.Close()
	return response.StatusCode
}
