package devstack

import (
	"fmt"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/devstack/internal/nacoswire"
)

// Server is a running devstack server. The embedded [Space] is the public namespace. All methods
// may be called concurrently.
type Server struct {
	*Space

	nacos *nacoswire.Server
}

// Start starts a server on loopback. Call Close after use.
func Start(opts ...Option) (*Server, error) {
	c := newConfig(opts)
	nacos, err := nacoswire.Start(nacoswire.Options{
		Addr: c.addr, PushDelay: c.pushDelay, Logger: c.logger, OnUnknownRequest: c.onUnknownRequest,
	})
	if err != nil {
		return nil, fmt.Errorf("start devstack: %w", err)
	}
	s := &Server{Space: &Space{nacos: nacos, namespace: nacoswire.PublicNamespace}, nacos: nacos}
	for _, d := range c.initialConfigs {
		if err := s.Publish(d.group, d.dataID, d.content); err != nil {
			_ = nacos.Close()
			return nil, fmt.Errorf("start devstack: config %s/%s: %w", d.group, d.dataID, err)
		}
	}
	return s, nil
}

// RunT starts a server for a test and closes it when the test ends. By default it pushes changes
// without delay and fails the test on every request that the server does not implement.
func RunT(t testing.TB, opts ...Option) *Server {
	t.Helper()
	all := append([]Option{
		WithPushDelay(0),
		WithUnknownRequests(func(what string) { t.Errorf("devstack: not implemented: %s", what) }),
	}, opts...)
	s, err := Start(all...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("close devstack: %v", err)
		}
	})
	return s
}

// Addr returns the HTTP address as host:port.
func (s *Server) Addr() string { return s.nacos.Addr() }

// GRPCAddr returns the gRPC address as host:port. Its port is the port of Addr plus 1000.
func (s *Server) GRPCAddr() string { return s.nacos.GRPCAddr() }

// ServerConfig returns the server's address in the format of nacos-sdk-go.
func (s *Server) ServerConfig() constant.ServerConfig {
	host, port := s.nacos.HostPort()
	return constant.ServerConfig{IpAddr: host, Port: port, Scheme: "http", ContextPath: "/nacos"}
}

// Close closes all connections, and waits until all goroutines of the server have ended. It may be
// called more than once. A running function of Control blocks Close until it returns.
func (s *Server) Close() error { return s.nacos.Close() }

// Restart simulates a crash. It closes all connections, keeps the server down for the given time,
// starts it on the same ports and returns. Instances that clients have registered are lost; configs
// and console edits are kept. Restart returns ErrClosed if the server is closed.
func (s *Server) Restart(down time.Duration) error { return s.nacos.Restart(down) }

// Refuse closes all connections and refuses new ones while on is true. Configs are kept.
func (s *Server) Refuse(on bool) { s.nacos.Refuse(on) }

// DropConnections closes all connections. Clients may reconnect at once.
func (s *Server) DropConnections() { s.nacos.DropConnections() }

// DropClient closes the connections for which match returns true, and returns their number. Their
// clients may reconnect at once.
func (s *Server) DropClient(match func(Conn) bool) int {
	return s.nacos.DropClient(func(c nacoswire.Conn) bool { return match(newConn(c)) })
}

// ExcludeClient closes the connections for which match returns true, as DropClient does, and
// refuses matching ones until Readmit is called. The server calls match for each new connection
// when its labels have arrived, and again before each write; Conn.Published then includes the
// service to be written. If an excluded client writes, the write is not applied and the connection
// is closed.
func (s *Server) ExcludeClient(match func(Conn) bool) int {
	return s.nacos.ExcludeClient(func(c nacoswire.Conn) bool { return match(newConn(c)) })
}

// Readmit ends all exclusions.
func (s *Server) Readmit() { s.nacos.Readmit() }

// Stall delays the answers to requests of the given type ("InstanceRequest", "ConfigQueryRequest"
// …; empty: all types). The requests themselves take effect at once. Zero ends the delay, also for
// answers that are already waiting.
func (s *Server) Stall(requestType string, d time.Duration) { s.nacos.Stall(requestType, d) }

// Login is the request type with which [Server.Stall] delays logins. The empty type does not include it.
const Login = nacoswire.Login

// RequireLogin makes the server refuse gRPC requests without a token of this user, and other logins. Each
// call revokes the earlier tokens. The HTTP API stays open.
func (s *Server) RequireLogin(username, password string) { s.nacos.RequireLogin(username, password) }

// Throttle accepts only perSecond gRPC requests of a type in each second, from all clients together. It refuses
// the others like the traffic control of Nacos, with code 503. The empty type sets that limit for each type
// without its own. A negative number removes the limit.
func (s *Server) Throttle(requestType string, perSecond int) {
	s.nacos.Throttle(requestType, perSecond)
}

// FailNext answers the next n requests of a type (empty: any type) with a server error and does not
// apply them. Each retry of a client counts as a request; nacos-sdk-go retries a failed request
// twice. For "ServerCheckRequest", the answer means that the server is still starting.
func (s *Server) FailNext(requestType string, n int) { s.nacos.FailNext(requestType, n) }

// LosePushes drops the next n naming and config pushes. A negative n drops all pushes until
// LosePushes(0) is called.
func (s *Server) LosePushes(n int) { s.nacos.LosePushes(n) }

// HoldPushes holds back the pushes to the connections for which match returns true, so that their
// lists of instances become outdated. The next call of HoldPushes ends this, and the server then
// sends the newest state to these connections. If match is nil, no pushes are held back.
func (s *Server) HoldPushes(match func(Conn) bool) {
	if match == nil {
		s.nacos.HoldPushes(nil)
		return
	}
	s.nacos.HoldPushes(func(c nacoswire.Conn) bool { return match(newConn(c)) })
}

// ErrForbidden is an error for functions of [Server.Control]. The server then refuses the request
// as Nacos does for a user without permission: with code 403 and an answer without any content.
var ErrForbidden = nacoswire.ErrForbidden

// Control sets a function that the server calls before it handles a request of the given type. An
// empty type applies to all types without their own function. A nil function removes the current
// one.
//
// If fn returns an error, the client receives this error. If it returns handled as true, the client
// receives a success and the request has no effect. Otherwise the server handles the request. fn
// may block, which delays only that request, and it may be called concurrently.
func (s *Server) Control(requestType string, fn func(Request) (handled bool, err error)) {
	if fn == nil {
		s.nacos.Control(requestType, nil)
		return
	}
	s.nacos.Control(requestType, func(r nacoswire.Request) (bool, error) {
		return fn(Request{Type: r.Type, Conn: newConn(r.Conn), Body: r.Body, Headers: r.Headers})
	})
}

// StepClock moves the server's clock forward, or back if d is negative. The reference times of
// services increase in both cases.
func (s *Server) StepClock(d time.Duration) { s.nacos.StepClock(d) }

// Clients returns the gRPC connections that have completed their setup.
func (s *Server) Clients() []Conn { return mapSlice(s.nacos.Clients(), newConn) }

// Writes returns all received naming writes of all namespaces in the order of arrival. In a very
// long run only the newest ones are kept, at least 25 000.
func (s *Server) Writes() []Write { return mapSlice(s.nacos.Writes(), newWrite) }

// Namespace returns the view of another namespace. An empty ID stands for the public one.
func (s *Server) Namespace(id string) *Space {
	if id == "" {
		id = nacoswire.PublicNamespace
	}
	return &Space{nacos: s.nacos, namespace: id}
}
