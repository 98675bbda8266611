package nacoswire

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	nacosgrpc "github.com/nacos-group/nacos-sdk-go/v2/api/grpc"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/stats"
)

// maxMessageSize is the maximum size of a gRPC message, as in Nacos.
const maxMessageSize = 10 << 20

// errClosed is returned by operations on a closed server.
var errClosed = errors.New("the development Nacos is closed")

// Options configures a server.
type Options struct {
	// Addr is the HTTP address on loopback. An empty address selects any free pair of ports.
	Addr string
	// PushDelay is the time for which changes of a service are collected before they are pushed.
	PushDelay time.Duration
	// Logger is the logger for errors. It must not be nil.
	Logger *slog.Logger
	// OnUnknownRequest is called for every request that is not implemented, possibly concurrently. It may be
	// nil.
	OnUnknownRequest func(what string)
	// IdleTimeout and ProbeTimeout control the removal of silent clients. Zero selects the values of
	// Nacos.
	IdleTimeout, ProbeTimeout time.Duration
}

// Server is a running development Nacos. All methods may be called concurrently.
type Server struct {
	nacosgrpc.UnimplementedRequestServer
	nacosgrpc.UnimplementedBiRequestStreamServer

	opts    Options
	clock   clock
	configs *configStore
	naming  *namingStore
	faults  *faults
	journal journal

	admission admission

	httpListener, grpcListener *controlledListener
	http                       *http.Server
	grpc                       *grpc.Server
	ctx                        context.Context // ends with Close
	cancel                     context.CancelFunc
	goroutines                 sync.WaitGroup // the serve loops and the ejector
	closeOnce                  sync.Once

	lifecycleMu sync.Mutex // serializes Restart, Refuse and Close
	isRefusing  bool       // set by Refuse

	nextConnID atomic.Uint64
	connsMu    sync.Mutex
	conns      map[*conn]struct{}
}

// Start starts a server.
func Start(opts Options) (*Server, error) {
	if opts.IdleTimeout <= 0 {
		opts.IdleTimeout = defaultIdleTimeout
	}
	if opts.ProbeTimeout <= 0 {
		opts.ProbeTimeout = defaultProbeTimeout
	}
	httpGate, grpcGate, err := listenHTTPAndGRPC(opts.Addr)
	if err != nil {
		return nil, err
	}
	s := &Server{opts: opts, httpListener: httpGate, grpcListener: grpcGate, conns: map[*conn]struct{}{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.configs, s.naming, s.faults = newConfigStore(&s.clock), newNamingStore(&s.clock, opts.PushDelay), newFaults()
	s.http = &http.Server{
		Handler: s.routes(), ReadHeaderTimeout: 10 * time.Second,
		ErrorLog: slog.NewLogLogger(opts.Logger.Handler(), slog.LevelDebug),
	}
	s.grpc = grpc.NewServer(
		grpc.StatsHandler(connStatsHandler{s}),
		grpc.MaxRecvMsgSize(maxMessageSize), grpc.MaxSendMsgSize(maxMessageSize),
		grpc.WaitForHandlers(true),
		// Clients ping every minute without a stream. The default policy would close their
		// connections.
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}),
	)
	nacosgrpc.RegisterRequestServer(s.grpc, s)
	nacosgrpc.RegisterBiRequestStreamServer(s.grpc, s)
	s.goroutines.Add(3)
	go s.serve("gRPC", func() error { return s.grpc.Serve(grpcGate) })
	go s.ejectIdleClients()
	go s.serve("HTTP", func() error { return s.http.Serve(httpGate) })
	return s, nil
}

func (s *Server) serve(what string, serve func() error) {
	defer s.goroutines.Done()
	err := serve()
	if s.ctx.Err() == nil {
		s.opts.Logger.Error("the development Nacos stopped serving", "protocol", what, "error", err)
	}
}

// Addr returns the HTTP address.
func (s *Server) Addr() string { return s.httpListener.Addr().String() }

// GRPCAddr returns the gRPC address. Its port is the port of Addr plus 1000.
func (s *Server) GRPCAddr() string { return s.grpcListener.Addr().String() }

// HostPort returns the host and port of Addr.
func (s *Server) HostPort() (string, uint64) {
	host, port, err := net.SplitHostPort(s.Addr())
	if err != nil {
		return "", 0
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return "", 0
	}
	return host, n
}

// Close closes all connections and waits until all goroutines have ended. Further calls have no
// effect.
func (s *Server) Close() error {
	s.closeOnce.Do(func() {
		s.cancel()
		s.lifecycleMu.Lock()
		defer s.lifecycleMu.Unlock()
		s.httpListener.setRefusing(true)
		s.grpcListener.setRefusing(true)
		s.closeAllConns()
		s.grpc.Stop()
		s.stopHTTP()
		s.goroutines.Wait()
		s.naming.close()
	})
	return nil
}

// stopHTTP waits for the running handlers, which end with the server, and closes the remaining connections.
func (s *Server) stopHTTP() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = s.http.Shutdown(ctx)
	_ = s.http.Close()
}

// closeAllConns resets all connections and removes their publications at once.
func (s *Server) closeAllConns() {
	s.grpcListener.discardWrites() // the end of one connection must not be pushed to the others
	for _, c := range s.connections() {
		s.disconnect(c)
	}
	s.grpcListener.closeConnections("")
	s.httpListener.closeConnections("")
}

func (s *Server) connections() []*conn {
	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	all := make([]*conn, 0, len(s.conns))
	for c := range s.conns {
		all = append(all, c)
	}
	return all
}

// disconnect removes a connection. It sets the flag before it cleans the stores, so that a request
// in progress cannot store data afterwards.
func (s *Server) disconnect(c *conn) {
	if c.isClosed.Swap(true) {
		return
	}
	s.connsMu.Lock()
	delete(s.conns, c)
	s.connsMu.Unlock()
	s.naming.removeConn(c)
	s.configs.removeConn(c)
}

// connStatsHandler assigns an identity to each transport. Nothing else connects the unary requests of
// a client.
type connStatsHandler struct{ s *Server }

type connKey struct{}

func connFromContext(ctx context.Context) *conn {
	c, _ := ctx.Value(connKey{}).(*conn)
	return c
}

// TagConn implements [stats.Handler].
func (t connStatsHandler) TagConn(ctx context.Context, info *stats.ConnTagInfo) context.Context {
	n := t.s.nextConnID.Add(1)
	c := newConn(strconv.FormatInt(time.Now().UnixMilli(), 10)+"_"+info.RemoteAddr.String()+"_"+strconv.FormatUint(n, 10),
		info.RemoteAddr.String())
	t.s.connsMu.Lock()
	t.s.conns[c] = struct{}{}
	t.s.connsMu.Unlock()
	return context.WithValue(ctx, connKey{}, c)
}

// HandleConn implements [stats.Handler]. The end of the transport ends the client's connection.
func (t connStatsHandler) HandleConn(ctx context.Context, st stats.ConnStats) {
	if _, ended := st.(*stats.ConnEnd); ended {
		if c := connFromContext(ctx); c != nil {
			t.s.disconnect(c)
		}
	}
}

// TagRPC implements [stats.Handler].
func (connStatsHandler) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

// HandleRPC implements [stats.Handler].
func (connStatsHandler) HandleRPC(context.Context, stats.RPCStats) {}
