package lostcontext

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
)

// PlainServersSection is the name of the section of a report that has the result of [PlainServers.Named].
const PlainServersSection = "plain-servers"

// PlainServer is a server without the SDK whose handlers make calls through it.
type PlainServer struct {
	Kind census.Kind `json:"kind"`
	Port int         `json:"port,omitempty"` // 0: unknown
}

const (
	maxServers = 16 // a process with more is not searched further

	// minCallGap separates the calls that count as those of different requests. A plain server has no counter.
	minCallGap = time.Second
)

// PlainServers finds the servers whose requests reach the SDK only with their calls. A server that makes none, such as
// one for metrics, is never named. Its methods may be called concurrently.
type PlainServers struct {
	OnFound  func()                     // called once for each named server
	HasTrace func(context.Context) bool // reports whether a context belongs to a trace

	isGRPC      atomic.Pointer[func(context.Context) bool]
	covered     atomic.Pointer[[]any] // servers of which a request has entered the SDK
	hasSuspects atomic.Bool

	mu       sync.Mutex
	suspects map[any]plainSuspect
	named    []PlainServer
}

type plainSuspect struct {
	countedAt time.Time
	count     int
}

// RecognizeGRPC sets the function that reports whether a context belongs to a call that grpc-go serves.
func (p *PlainServers) RecognizeGRPC(isGRPC func(context.Context) bool) { p.isGRPC.Store(&isGRPC) }

// serverOf returns the server that has received the request of ctx, or nil. All servers of gRPC count as one.
func (p *PlainServers) serverOf(ctx context.Context) any {
	if server := Value(ctx, http.ServerContextKey); server != nil {
		return server
	}
	if isGRPC := p.isGRPC.Load(); isGRPC != nil && (*isGRPC)(ctx) {
		return census.GRPC
	}
	return nil
}

func (p *PlainServers) isCovered(server any) bool {
	covered := p.covered.Load()
	return covered != nil && (len(*covered) == maxServers || slices.Contains(*covered, server))
}

// Cover records that the request of ctx has entered the SDK. It allocates only for a new server.
func (p *PlainServers) Cover(ctx context.Context) {
	server := p.serverOf(ctx)
	if server == nil || p.isCovered(server) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if covered := p.covered.Load(); covered == nil {
		p.covered.Store(&[]any{server})
	} else if !p.isCovered(server) {
		p.covered.Store(new(append(slices.Clip(*covered), server)))
	}
}

// CoverIfNeeded is like Cover, but does nothing until a server has seemed to lack the SDK.
func (p *PlainServers) CoverIfNeeded(ctx context.Context) {
	if p.hasSuspects.Load() {
		p.Cover(ctx)
	}
}

// Named returns the servers that were found.
func (p *PlainServers) Named() []PlainServer {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.named)
}

// check examines a call without a trail, and reports whether it belongs to the request of a server. The calls of one
// trace share their colour, so they name no server.
func (p *PlainServers) check(ctx context.Context) (hasRequest bool) {
	server := p.serverOf(ctx)
	if server != nil && !p.isCovered(server) && !p.HasTrace(ctx) && p.countCall(ctx, server) {
		p.OnFound()
	}
	return server != nil
}

// countCall reports whether this call is the one after which the server is named.
func (p *PlainServers) countCall(ctx context.Context, server any) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, isKnown := p.suspects[server]
	if s.count == minRequests || isKnown && time.Since(s.countedAt) < minCallGap || !isKnown && len(p.suspects) == maxServers {
		return false
	}
	if !p.hasSuspects.Swap(true) {
		p.suspects = map[any]plainSuspect{}
	}
	if p.suspects[server] = (plainSuspect{time.Now(), s.count + 1}); s.count+1 < minRequests {
		return false
	}
	found := PlainServer{Kind: census.GRPC}
	if server != any(census.GRPC) {
		found.Kind = census.HTTP
	}
	if address, ok := Value(ctx, http.LocalAddrContextKey).(*net.TCPAddr); ok {
		found.Port = address.Port
	}
	p.named = append(p.named, found)
	return true
}
