package world

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
)

// maxIdleConns is enough for all concurrent calls of a process.
const maxIdleConns = 100

// exportPath is the slow route of order.
const exportPath = "/export"

func newTransport(dial func(context.Context, string) (net.Conn, error)) *http.Transport {
	return &http.Transport{
		DialContext:         func(ctx context.Context, _, address string) (net.Conn, error) { return dial(ctx, address) },
		MaxIdleConnsPerHost: maxIdleConns, DisableCompression: true,
		IdleConnTimeout: 90 * time.Second, // as in http.DefaultTransport
	}
}

// connectHTTP returns the caller of a service.
func (p *process) connectHTTP(service string) caller {
	base := newTransport(p.dial)
	return httpCaller(bghttp.Transport(p, roundTripFunc(func(r *http.Request) (*http.Response, error) {
		if to := p.world.fleet.listenerAt(r.URL.Hostname()); to != nil {
			p.world.findCall(r.Header.Get(callHeader)).receiver.Store(to)
		}
		return base.RoundTrip(r)
	}), service), service)
}

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func httpCaller(transport http.RoundTripper, host string) caller {
	return func(ctx context.Context, c *call) (bool, error) {
		r := http.Request{Method: http.MethodGet, URL: &url.URL{Scheme: "http", Host: host, Path: "/" + c.service}, Header: http.Header{callHeader: {c.id}}}
		if c.takesSlowRoute() {
			r.URL.Path = exportPath
		}
		r.URL.Path = cmp.Or(c.path, r.URL.Path)
		if c.isHard {
			r.Header.Set(hardHeader, "true")
		}
		res, err := transport.RoundTrip(r.WithContext(ctx))
		if err != nil {
			return false, err
		}
		if err = res.Body.Close(); res.Header.Get(callHeader) == "" {
			err = fmt.Errorf("status %d is not from a handler", res.StatusCode)
		}
		return res.StatusCode == http.StatusOK, err
	}
}

func (p *process) newHTTPServer() *http.Server {
	mux := http.NewServeMux()
	handle := func(out http.ResponseWriter, in *http.Request) {
		out.Header()[callHeader] = in.Header[callHeader]
		out.WriteHeader(p.handleCall(in.Context(), in.Header.Get(callHeader)))
	}
	mux.HandleFunc("GET /"+p.host.service, handle)
	mux.HandleFunc("GET "+exportPath, handle)
	mux.HandleFunc("GET "+hintsPath, handle)
	server := &http.Server{Addr: p.listenAddress(), Handler: mux} //nolint:gosec // each caller has a deadline
	server.BaseContext = func(net.Listener) context.Context { return context.WithValue(context.Background(), processKey{}, p) }
	return server
}

// serveHTTP runs the server of the process until that has stopped.
func (p *process) serveHTTP(server *http.Server) error {
	switch p.host.service {
	case gateway:
		return p.serveGateway(server)
	case p.world.entryService():
		return bghttp.ListenAndServe(p, server, bghttp.AsEntry())
	}
	return bghttp.ListenAndServe(p, server)
}

// serveGateway replaces App.ListenAndServe, which waits for the signals of the real machine.
func (p *process) serveGateway(server *http.Server) error {
	l, err := network.Listen(server.Addr)
	if err != nil {
		return err
	}
	server.Handler = p.Tracer().Middleware()(server.Handler)
	p.Client().OnShutdown(stopphase.Entries, "http", server.Shutdown)
	return p.Serve(func() error {
		if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
}
