package rpc

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// serveFunction begins the names of the methods that start a server of dubbo-go, and then block.
const serveFunction = "dubbo.apache.org/dubbo-go/v3/server.(*Server).Serve"

// serverStartLimit limits the wait for a server, which may itself be waiting for Nacos.
const serverStartLimit = 5 * time.Second

// awaitStartingServers blocks until each server of dubbo-go has exported all its services, or has failed. A server
// exports its built-in services last, when it already answers calls. They would collide with those of the next test.
func awaitStartingServers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, serverStartLimit)
	defer cancel()
	delays := backoff.Policy{First: time.Millisecond, Max: 50 * time.Millisecond}.Start()
	for census.HasGoroutine(isStartingServer) && pause.For(ctx, delays.Next()) {
	}
}

// isStartingServer receives the functions of a goroutine, the innermost one first. dubbo-go reports the end of a start
// to no extension, but Serve then only waits on channels.
func isStartingServer(functions []string) bool {
	serve := slices.IndexFunc(functions, isServe)
	return serve >= 0 && (functions[0] != "runtime.gopark" || slices.ContainsFunc(functions[:serve], func(f string) bool { return !strings.HasPrefix(f, "runtime.") }))
}

func isServe(function string) bool { return strings.HasPrefix(function, serveFunction) }
